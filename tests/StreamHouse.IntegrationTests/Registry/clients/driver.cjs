// Gives a JavaScript registry client a connection to Kafka. Commands and answers are lines of JSON: see ScriptedSerdes.cs.
const { createInterface } = require('node:readline');
const { Kafka, logLevel } = require('kafkajs');

const site = JSON.parse(process.argv[2]);
const sasl = { mechanism: 'plain', username: site.user, password: site.password };
const kafka = new Kafka({ brokers: [site.bootstrap], sasl, logLevel: logLevel.NOTHING, connectionTimeout: 30000 });

async function fetchFirst(topics) {
  const consumer = kafka.consumer({ groupId: `reader-${process.pid}`, maxWaitTimeInMs: 100 });
  const records = new Map();
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ topic, message }) => records.set(topic, message).size === topics.length && resolve();
    consumer.run({ autoCommit: false, eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  return records;
}

async function serve({ encode, decode, administer }) {
  const producer = kafka.producer();
  await producer.connect();
  const calls = {
    administer,
    async write(command) {
      await producer.send({ topic: command.topic, messages: [await encode(command)] });
      return {};
    },
    async read({ formats }) {
      const values = {};
      for (const [topic, record] of await fetchFirst(Object.keys(formats))) {
        values[topic] = await decode(topic, formats[topic], record);
      }
      return values;
    },
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const command = JSON.parse(line);
    console.log(JSON.stringify(await calls[command.call](command).catch(error => ({ error: error.stack }))));
  }
}

module.exports = { site, serve };
