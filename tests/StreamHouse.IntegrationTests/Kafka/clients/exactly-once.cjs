// Transactions with kafkajs. lines.py describes the protocol. Arguments: bootstrap address.
//   copy   {"source", "target"}: copies a topic in upper case until it is killed. It exits after any error, and is started again.
//   fence  {"topic"}: commits, aborts, and is fenced. Answers with the error of the fenced commit.
'use strict';
const { Kafka, logLevel } = require('kafkajs');
const { serve } = require('./lines.cjs');

const retry = { initialRetryTime: 50, maxRetryTime: 300, retries: 20 };
const kafka = new Kafka({ clientId: 'kafkajs', brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING, retry });

async function connect(transactionalId) {
  const producer = kafka.producer({ transactionalId, maxInFlightRequests: 1, idempotent: true, retry });
  await producer.connect();
  return producer;
}

function quit(error) {
  process.stderr.write(`giving up: ${error.message}\n`);
  process.exit(1);
}

// kafkajs neither waits for pending offsets nor names its generation. So only one instance may run, and it must end the transaction of its
// predecessor before it reads the offsets. The first call of transaction() does that.
async function copy({ source, target }) {
  const producer = await connect(target);
  let transaction = await producer.transaction();
  const consumer = kafka.consumer({
    groupId: target, sessionTimeout: 3000, heartbeatInterval: 300, maxWaitTimeInMs: 100, retry: { ...retry, restartOnFailure: async () => false },
  });
  consumer.on(consumer.events.CRASH, ({ payload }) => quit(payload.error));
  await consumer.connect();
  await consumer.subscribe({ topics: [source], fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch }) => {
      if (batch.messages.length === 0) return;
      try {
        await transaction.send({ topic: target, messages: batch.messages.map((m) => ({ key: m.key, value: m.value.toString().toUpperCase() })) });
        const partitions = [{ partition: batch.partition, offset: String(Number(batch.lastOffset()) + 1) }];
        await transaction.sendOffsets({ consumerGroupId: target, topics: [{ topic: source, partitions }] });
        await transaction.commit();
        transaction = await producer.transaction();
      } catch (e) {
        quit(e);
      }
    },
  });
}

async function fence({ topic }) {
  const begin = async (producer, value) => {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    return transaction;
  };
  const old = await connect(topic);
  await (await begin(old, 'committed')).commit();
  await (await begin(old, 'aborted')).abort();
  const fenced = await begin(old, 'fenced');
  await (await begin(await connect(topic), 'successor')).commit();
  return { refusal: await fenced.commit().then(() => 'none', (e) => (e.cause ?? e).type) };
}

serve({ copy: (command) => copy(command).catch(quit), fence });
