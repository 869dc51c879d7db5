// A day in the life of @platformatic/kafka; DayInTheLifeTests tells the operations. Arguments: bootstrap address.
import { Admin, ConfigResourceTypes, Consumer, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka';
import lines from './lines.cjs';

const base = { clientId: 'day', bootstrapBrokers: [process.argv[2]], retries: 50, retryDelay: 200 };
const admin = new Admin(base);
const producer = new Producer({ ...base, serializers: stringSerializers });
let consumer;
let stream;
let inbox;

const partitionsOf = async (topic) => [...(await admin.metadata({ topics: [topic], forceUpdate: true })).topics.get(topic).partitions.keys()];

lines.serve({
  async create({ topic, partitions, config }) {
    const configs = Object.entries(config).map(([name, value]) => ({ name, value }));
    await admin.createTopics({ topics: [topic], partitions, replicas: 3, configs });
    const [{ configs: described }] = await admin.describeConfigs({
      resources: [{ resourceType: ConfigResourceTypes.TOPIC, resourceName: topic, configurationKeys: Object.keys(config) }],
    });
    return { config: Object.fromEntries(described.map((entry) => [entry.name, entry.value])) };
  },

  async produce({ topic, records }) {
    await producer.send({ messages: records.map(([value, timestamp]) => ({ topic, key: `k${value % 7}`, value: `${value}`, timestamp: BigInt(timestamp) })) });
  },

  async join({ group, topic }) {
    const received = new lines.Inbox();
    inbox = received;
    consumer = new Consumer({ ...base, groupId: group, deserializers: stringDeserializers, autocommit: false, sessionTimeout: 10000, heartbeatInterval: 500 });
    stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest' });
    stream.on('error', (error) => { received.failure = error; });
    stream.on('data', (message) => {
      received.add(message.partition, message.offset, message.value);
      Promise.resolve(message.commit()).catch((error) => { received.failure = error; });
    });
  },

  read: ({ count }) => inbox.read(count),

  async leave() {
    await stream.close();
    await consumer.close(true);

    // The client sends no LeaveGroup if it has no connection to the coordinator, as after a restart. Its member then stays until its session ends.
    const { groupId } = consumer;
    for (const end = Date.now() + 30000; (await admin.describeGroups({ groups: [groupId] })).get(groupId).members.size > 0;) {
      if (Date.now() > end) throw new Error(`the group ${groupId} still has a member`);
      await new Promise((done) => { setTimeout(done, 100); });
    }
  },

  async reset({ group, topic, time }) {
    const partitions = (await partitionsOf(topic)).map((partitionIndex) => ({ partitionIndex, timestamp: BigInt(time) }));
    const [found] = await admin.listOffsets({ topics: [{ name: topic, partitions }] });
    const partitionOffsets = found.partitions.map((p) => ({ partition: p.partitionIndex, offset: p.offset }));
    await admin.alterConsumerGroupOffsets({ groupId: group, topics: [{ name: topic, partitionOffsets }] });
  },

  async committed({ group, topic }) {
    const [{ topics }] = await admin.listConsumerGroupOffsets({ groups: [group] });
    const partitions = topics.find((t) => t.name === topic)?.partitions ?? [];
    return { offsets: Object.fromEntries(partitions.map((p) => [p.partitionIndex, Number(p.committedOffset)])) };
  },

  async forget({ group, topic }) {
    await admin.deleteConsumerGroupOffsets({ groupId: group, topics: [{ name: topic, partitionIndexes: await partitionsOf(topic) }] });
  },

  async remove({ group, topic }) {
    await admin.deleteGroups({ groups: [group] });
    const groups = await admin.listGroups();
    await admin.deleteTopics({ topics: [topic] });
    return { groups: [...groups.keys()] };
  },
});
