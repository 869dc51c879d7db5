// Logs in by each mechanism, writes a record and finds its offset. Arguments: kafkajs, and the plan of LoginTests as JSON.
const { readFileSync } = require('node:fs');
const { Kafka, Partitioners, logLevel } = require('kafkajs');

const plan = JSON.parse(process.argv[3]);

async function use(mechanism) {
  const ssl = { ca: readFileSync(plan.authority), servername: '', host: '127.0.0.1' };
  const login = mechanism === 'certificate'
    ? { ssl: { ...ssl, cert: readFileSync(plan.certificate), key: readFileSync(plan.key) } }
    : { ssl, sasl: { mechanism, username: 'alice', password: 'alice-secret', oauthBearerProvider: async () => ({ value: plan.token }) } };
  const kafka = new Kafka({ brokers: [plan.bootstrap], logLevel: logLevel.NOTHING, connectionTimeout: 30000, ...login });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const admin = kafka.admin();
  await Promise.all([producer.connect(), admin.connect()]);
  const [{ baseOffset }] = await producer.send({ topic: 't', messages: [{ value: mechanism }] });
  const [{ high }] = await admin.fetchTopicOffsets('t');
  await Promise.all([producer.disconnect(), admin.disconnect()]);
  console.log(Number(high) > Number(baseOffset) ? mechanism : 'lost');
}

(async () => {
  for (const mechanism of plan.mechanisms) {
    await use(mechanism);
  }
})();
