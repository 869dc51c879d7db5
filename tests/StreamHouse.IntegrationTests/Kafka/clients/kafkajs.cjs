// Drives kafkajs. lines.py describes the protocol. Arguments: bootstrap address.
'use strict';
const readline = require('node:readline');
const { AssignerProtocol, CompressionCodecs, CompressionTypes, Kafka, logLevel } = require('kafkajs');
const lz4 = require('lz4js');
const snappy = require('snappyjs');
const zstd = require('@bokuweb/zstd-wasm');

const CODECS = { none: CompressionTypes.None, gzip: CompressionTypes.GZIP, snappy: CompressionTypes.Snappy, lz4: CompressionTypes.LZ4, zstd: CompressionTypes.ZSTD };
const XERIAL = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00]);

// kafkajs includes only gzip. Its users supply the other codecs.
CompressionCodecs[CompressionTypes.LZ4] = () => ({
  compress: async (encoder) => Buffer.from(lz4.compress(encoder.buffer)),
  decompress: async (buffer) => Buffer.from(lz4.decompress(buffer)),
});
CompressionCodecs[CompressionTypes.ZSTD] = () => ({
  compress: async (encoder) => Buffer.from(zstd.compress(encoder.buffer, 3)),
  decompress: async (buffer) => Buffer.from(zstd.decompress(buffer)),
});
CompressionCodecs[CompressionTypes.Snappy] = () => ({
  compress: async (encoder) => Buffer.from(snappy.compress(encoder.buffer)),
  decompress: async (buffer) => (buffer.subarray(0, 8).equals(XERIAL) ? unpackXerial(buffer) : Buffer.from(snappy.uncompress(buffer))),
});

function unpackXerial(buffer) {
  const blocks = [];
  for (let at = 16; at < buffer.length;) {
    const length = buffer.readInt32BE(at);
    blocks.push(Buffer.from(snappy.uncompress(buffer.subarray(at + 4, at + 4 + length))));
    at += 4 + length;
  }
  return Buffer.concat(blocks);
}

// kafkajs includes only its own assignor. This one, range, is known to every client.
const range = ({ cluster }) => ({
  name: 'range',
  version: 0,
  protocol: ({ topics }) => ({ name: 'range', metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics, userData: Buffer.alloc(0) }) }),
  assign: async ({ members, topics }) => {
    const assignment = {};
    const ids = members.map((m) => m.memberId).sort();
    const subscribed = Object.fromEntries(members.map((m) => [m.memberId, AssignerProtocol.MemberMetadata.decode(m.memberMetadata).topics]));
    for (const topic of [...new Set([...topics, ...Object.values(subscribed).flat()])]) {
      const partitions = cluster.findTopicPartitionMetadata(topic).map((p) => p.partitionId).sort((a, b) => a - b);
      const takers = ids.filter((id) => subscribed[id].includes(topic));
      takers.forEach((id, i) => {
        const share = Math.floor(partitions.length / takers.length);
        const extra = partitions.length % takers.length;
        const first = share * i + Math.min(i, extra);
        assignment[id] ??= {};
        assignment[id][topic] = partitions.slice(first, first + share + (i < extra ? 1 : 0));
      });
    }
    return ids.map((memberId) => ({
      memberId,
      memberAssignment: AssignerProtocol.MemberAssignment.encode({ version: 0, assignment: assignment[memberId] ?? {}, userData: Buffer.alloc(0) }),
    }));
  },
});

const kafka = new Kafka({ clientId: 'kafkajs', brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 50, maxRetryTime: 500, retries: 50 } });
const encode = (data) => (data == null ? null : data.toString('base64'));
const decode = (text) => (text == null ? null : Buffer.from(text, 'base64'));
const say = (answer) => process.stdout.write(`${JSON.stringify(answer)}\n`);
const event = (name, fields) => say({ event: name, at: Number(process.hrtime.bigint()), ...fields });

function headersOf(pairs) {
  const headers = {};
  for (const [name, value] of pairs) {
    headers[name] = name in headers ? [headers[name], decode(value)].flat() : decode(value);
  }
  return headers;
}

const pairsOf = (headers) => Object.entries(headers ?? {}).flatMap(([name, values]) => [values].flat().map((value) => [name, encode(value)]));

async function produce({ topic, partition, codec, records }) {
  const producer = kafka.producer();
  await producer.connect();
  const [sent] = await producer.send({
    topic,
    compression: CODECS[codec],
    messages: records.map(({ k, v, h, t }) => ({ key: decode(k), value: decode(v), headers: headersOf(h), partition, timestamp: t == null ? undefined : String(t) })),
  });
  await producer.disconnect();
  if (sent.errorCode) throw new Error(`error ${sent.errorCode}`);
  return { offsets: records.map((_, i) => Number(sent.baseOffset) + i) };
}

async function consume({ topics }) {
  const consumer = kafka.consumer({ groupId: `kafkajs-${process.pid}-${Date.now()}`, sessionTimeout: 10000 });
  await consumer.connect();
  await consumer.subscribe({ topics: Object.keys(topics), fromBeginning: true });
  const read = Object.fromEntries(Object.keys(topics).map((t) => [t, []]));
  let crash;
  await new Promise((done, failed) => {
    const patience = setTimeout(() => failed(new Error(`nothing more after ${JSON.stringify(Object.fromEntries(Object.entries(read).map(([t, r]) => [t, r.length])))}`)), 40000);
    consumer.on(consumer.events.CRASH, ({ payload }) => { crash = payload.error; clearTimeout(patience); failed(crash); });
    consumer.run({
      autoCommit: false,
      eachMessage: async ({ topic, message: m }) => {
        read[topic].push({ o: Number(m.offset), k: encode(m.key), v: encode(m.value), h: pairsOf(m.headers), t: Number(m.timestamp) });
        if (Object.keys(topics).every((t) => read[t].length >= topics[t])) {
          clearTimeout(patience);
          done();
        }
      },
    }).catch(failed);
  });
  await consumer.disconnect();
  return { topics: read };
}

let leave = () => {};

// kafkajs does not retry a subscription whose connection breaks.
async function subscribe(consumer, topics) {
  for (;;) {
    try {
      await consumer.connect();
      await consumer.subscribe({ topics, fromBeginning: true });
      return;
    } catch (e) {
      let cause = e;
      while (cause.cause) cause = cause.cause;
      if (!cause.retriable) throw e;
      process.stderr.write(`kafkajs subscribes again: ${cause.message}\n`);
      await new Promise((done) => { setTimeout(done, 100); });
    }
  }
}

// Consumes as a member until the consumer leaves or fails for good. For example, kafkajs gives up if the server restarts between the two
// requests of a join. The program must then create a new consumer.
async function serve({ group, topics, session }, left) {
  const consumer = kafka.consumer({ groupId: group, sessionTimeout: session, heartbeatInterval: 500, rebalanceTimeout: 10000, partitionAssigners: [range], retry: { restartOnFailure: async () => true } });
  let owned = [];
  const failed = new Promise((resolve) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      process.stderr.write(`kafkajs ${payload.restart ? 'restarts' : 'gives up'}: ${payload.error.message}\n`);
      if (!payload.restart) resolve(true);
      // A consumer that restarts itself has lost its partitions, and kafkajs has no event for that.
      event('revoked', { partitions: owned });
      owned = [];
    });
  });
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    owned = Object.entries(payload.memberAssignment).flatMap(([topic, partitions]) => partitions.map((p) => [topic, p]));
    event('assigned', { partitions: owned });
  });
  consumer.on(consumer.events.REBALANCING, () => event('revoked', { partitions: owned }));
  await subscribe(consumer, topics);
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch, heartbeat, isRunning, isStale, resolveOffset }) => {
      if (!isRunning() || isStale()) return;
      event('records', { records: batch.messages.map((m) => [batch.topic, batch.partition, Number(m.offset), encode(m.value)]) });
      const next = String(Number(batch.lastOffset()) + 1);
      try {
        await consumer.commitOffsets([{ topic: batch.topic, partition: batch.partition, offset: next }]);
        event('committed', { offsets: [[batch.topic, batch.partition, Number(next)]] });
        // Otherwise kafkajs reads the batch again if the heartbeat fails.
        resolveOffset(batch.lastOffset());
      } catch (e) {
        event('uncommitted', { why: e.message });
        // If a restart interrupts a join, kafkajs keeps reading without a membership and without heartbeats. Only this error reveals it.
        if ((e.cause ?? e).type === 'UNKNOWN_MEMBER_ID') throw e;
        // If it only misses its new assignment, its heartbeats succeed, but it commits with the old generation. This makes it join again.
        if ((e.cause ?? e).type === 'ILLEGAL_GENERATION') throw e.cause ?? e;
      }
      await heartbeat();
    },
  });
  const again = await Promise.race([failed, left]);
  event('revoked', { partitions: again ? owned : [] });
  await consumer.disconnect();
  return again;
}

async function join(command) {
  const left = new Promise((resolve) => { leave = () => resolve(false); });
  while (await serve(command, left));
  event('left', {});
}

// An idempotent producer that writes numbered records to all partitions until it is stopped. It never gives up a record.
async function flood({ topic, partitions, producer: number, pause }) {
  let isStopped = false;
  leave = () => { isStopped = true; };
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1, retry: { initialRetryTime: 50, maxRetryTime: 500, retries: Number.MAX_SAFE_INTEGER } });
  await producer.connect();
  const sent = Array(partitions).fill(0);
  for (let at = 0; !isStopped; at++) {
    const partition = at % partitions;
    const first = sent[partition];
    const messages = Array.from({ length: 1 + (at % 50) }, (_, i) => ({ partition, value: `${number}:${first + i}:${'x'.repeat((first + i) % 300)}` }));
    const [{ baseOffset }] = await producer.send({ topic, messages });
    event('acked', { records: messages.map((_, i) => [partition, first + i, Number(baseOffset) + i]) });
    sent[partition] += messages.length;
    await new Promise((done) => { setTimeout(done, pause); });
  }
  await producer.disconnect();
  event('stopped', { unacknowledged: 0, sent });
}

const operations = { produce, consume, join, flood };

(async () => {
  await zstd.init();
  readline.createInterface({ input: process.stdin })
    .on('line', async (line) => {
      const command = JSON.parse(line);
      if (command.op === 'leave' || command.op === 'stop') {
        leave();
        return;
      }
      try {
        const answer = await operations[command.op](command);
        if (answer) say(answer);
      } catch (e) {
        say({ error: `${e.name}: ${e.message}` });
      }
    })
    .on('close', () => process.exit(0));
})();
