// Copies NAME-in to NAME-out with the transactions of kafkajs. lines.py describes the protocol. Arguments: bootstrap address.
'use strict';
const { Kafka, logLevel } = require('kafkajs');
const { serve } = require('./lines.cjs');

const kafka = new Kafka({ brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 20 } });

async function connectProducer(name) {
  const producer = kafka.producer({ transactionalId: name, maxInFlightRequests: 1, idempotent: true });
  await producer.connect();
  return producer;
}

// Reads committed records, and passes each to a function, until there were enough.
async function read(groupId, topic, count, handle) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 20 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve, reject) => {
    const eachMessage = (record) => handle(record).then(() => --count === 0 && resolve(), reject);
    consumer.run({ autoCommit: false, eachMessage }).catch(reject);
  });
  await consumer.disconnect();
}

async function copy({ name, count }) {
  const topic = `${name}-out`;
  const abandoned = await (await connectProducer(name)).transaction();
  await abandoned.send({ topic, messages: [{ value: 'zombie' }] });

  // Each record is aborted once, and then committed.
  const producer = await connectProducer(name);
  await read(name, `${name}-in`, count, async ({ partition, message }) => {
    for (const end of ['abort', 'commit']) {
      const transaction = await producer.transaction();
      await transaction.send({ topic, messages: [{ key: message.key, value: message.value }] });
      const partitions = [{ partition, offset: `${Number(message.offset) + 1}` }];
      await transaction.sendOffsets({ consumerGroupId: name, topics: [{ topic: `${name}-in`, partitions }] });
      await transaction[end]();
    }
  });
  const zombie = await abandoned.commit().then(() => 'committed', (e) => e.type ?? e.message);

  const admin = kafka.admin();
  await admin.connect();
  const [{ partitions }] = await admin.fetchOffsets({ groupId: name, topics: [`${name}-in`] });
  const offsets = partitions.reduce((sum, { offset }) => sum + Number(offset), 0);
  const committed = [];
  await read(`${name}-audit`, topic, count, async ({ message }) => committed.push(`${message.value}`));
  return { zombie, offsets, committed };
}

serve({ copy });
