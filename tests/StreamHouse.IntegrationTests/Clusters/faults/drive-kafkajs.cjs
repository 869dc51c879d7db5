// Drives kafkajs. drivers.py describes the arguments and the lines.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { Kafka, Partitioners, logLevel } = require('kafkajs');

const partitions = [0, 1, 2, 3, 4, 5];
const [hosts, name] = process.argv.slice(2);
const retry = { initialRetryTime: 50, maxRetryTime: 500, retries: 120 };
const kafka = new Kafka({
  brokers: hosts.split(',').map((host) => `${host}:9092`),
  sasl: { mechanism: 'plain', username: 'admin', password: process.env.PASSWORD },
  logLevel: logLevel.NOTHING,
  retry,
});
let isStopping = false;

// A producer gets its id with its first call. After a failure a new one continues, which ends the open transaction of its predecessor.
async function repeat(kind, pause, settings, call) {
  let producer = null;
  for (let number = 0; !isStopping || !producer; number++) {
    console.log(`${kind} began ${number}`);
    try {
      if (!producer) {
        producer = kafka.producer(
          { ...settings, idempotent: true, maxInFlightRequests: 1, retry, createPartitioner: Partitioners.DefaultPartitioner });
        await producer.connect();
      }
      console.log(`${kind} done ${number} ${await call(producer, `${name}-${kind}`, number)}`);
    } catch (error) {
      console.log(`${kind} failed ${number} ${JSON.stringify(error.message)}`);
      producer.disconnect().catch(console.error);
      producer = null;
    }
    await sleep(pause);
  }
  console.log(`${kind} ended 0`);
}

async function write(producer, topic, number) {
  const [written] = await producer.send({ topic, messages: [{ value: `${number}`, partition: number % partitions.length }] });
  return written.baseOffset;
}

// One partition at a time: if leaders change during a call for several, kafkajs can skip or repeat parts of it.
async function transact(producer, topic, number) {
  const transaction = await producer.transaction();
  for (const partition of partitions) {
    await transaction.send({ topic, messages: [{ value: `${number}`, partition }] });
  }
  await (number % 4 === 3 ? transaction.abort() : transaction.commit());
  return -1;
}

async function read() {
  const consumer = kafka.consumer({ groupId: name, maxWaitTimeInMs: 500, minBytes: 1000, sessionTimeout: 10000, rebalanceTimeout: 10000, retry });
  consumer.on(consumer.events.CRASH, ({ payload }) => {
    console.error(payload.error);
    if (!payload.restart) read();
  });
  await consumer.connect();
  await consumer.subscribe({ topics: [`${name}-idempotent`, `${name}-transactional`], fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ topic, partition, message }) =>
      console.log(`${topic.split('-').pop()} read ${message.value} ${partition} ${message.offset}`),
  });
}

process.stdin.on('data', () => { isStopping = true; });
repeat('idempotent', 100, {}, write);
repeat('transactional', 1000, { transactionalId: name, transactionTimeout: 900000 }, transact);
read();
