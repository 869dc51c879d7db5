// Drives Confluent's JavaScript serializers.
const { createFileRegistry, createMutableRegistry, fromBinary, fromJson, toJson } = require('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
const confluent = require('@confluentinc/schemaregistry');
const { site, serve } = require('./driver.cjs');

const basicAuthCredentials = { credentialsSource: 'USER_INFO', userInfo: `${site.user}:${site.password}` };
const registry = new confluent.SchemaRegistryClient({ baseURLs: [site.url], basicAuthCredentials });
const Order = createFileRegistry(fromBinary(FileDescriptorSetSchema, Buffer.from(site.descriptors, 'base64'))).getMessage('shop.Order');
const prefixes = { AVRO: 'Avro', JSON: 'Json', PROTOBUF: 'Protobuf' };
const settings = {
  Register: { autoRegisterSchemas: true },
  Latest: { useLatestVersion: true, validate: true },
  Header: { autoRegisterSchemas: true, schemaIdSerializer: confluent.HeaderSchemaIdSerializer },
};

// When it registers Avro or JSON, this client derives the schema from the value.
async function encode({ topic, mode, schema: { schemaType }, value }) {
  const Serializer = confluent[`${prefixes[schemaType]}Serializer`];
  const serializer = new Serializer(registry, confluent.SerdeType.VALUE, { ...settings[mode], registry: createMutableRegistry(Order) });
  const headers = {};
  return { value: await serializer.serialize(topic, schemaType === 'PROTOBUF' ? fromJson(Order, value) : value, headers), headers };
}

async function decode(topic, format, record) {
  const Deserializer = confluent[`${prefixes[format]}Deserializer`];
  const value = await new Deserializer(registry, confluent.SerdeType.VALUE, {}).deserialize(topic, record.value, record.headers);
  return format === 'PROTOBUF' ? toJson(Order, value) : value;
}

async function administer({ subject }) {
  const [first, second, other] = ['int', 'long', 'boolean'].map(name => ({ schema: `"${name}"` }));
  await registry.register(subject, first);
  await registry.register(subject, second);
  const facts = {
    isListed: (await registry.getAllSubjects()).includes(subject),
    versions: await registry.getAllVersions(subject),
    latest: (await registry.getLatestSchemaMetadata(subject)).schema,
    versionOfFirst: await registry.getVersion(subject, first),
    isOtherCompatible: await registry.testSubjectCompatibility(subject, other),
    refusal: await registry.register(subject, other).catch(error => error.errorCode),
  };
  await registry.updateCompatibility(subject, confluent.Compatibility.FULL);
  return {
    ...facts,
    level: (await registry.getConfig(subject)).compatibilityLevel,
    deletedVersion: await registry.deleteSubjectVersion(subject, 1),
    deletedVersions: await registry.deleteSubject(subject),
    afterDeletion: await registry.getAllVersions(subject).catch(error => error.errorCode),
  };
}

serve({ encode, decode, administer });
