// Drives the registry client of kafkajs.
const { COMPATIBILITY, SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
const { site, serve } = require('./driver.cjs');

// Ajv knows neither draft 4 nor the format int32, which Confluent's .NET serializer writes. These options let it read such schemas.
const ajv = { validateSchema: false, validateFormats: false };
const connect = () => new SchemaRegistry({ host: site.url, auth: { username: site.user, password: site.password } }, { JSON: ajv });

async function encode({ topic, mode, schema: { schemaType, schema, references }, value }) {
  const registry = connect();
  const subject = `${topic}-value`;
  const id = mode === 'Latest'
    ? await registry.getLatestSchemaId(subject)
    : (await registry.register({ type: schemaType, schema, references }, { subject })).id;
  return { value: await registry.encode(id, value) };
}

async function administer({ subject }) {
  const registry = connect();
  const [first, second, other] = ['int', 'long', 'boolean']
    .map(type => ({ type: 'AVRO', schema: JSON.stringify({ type: 'record', name: 'Count', namespace: 'shop', fields: [{ name: 'n', type }] }) }));
  const options = { subject, compatibility: COMPATIBILITY.BACKWARD_TRANSITIVE };
  const ids = [(await registry.register(first, options)).id, (await registry.register(second, options)).id];
  return {
    versionOfFirst: ids.indexOf(await registry.getRegistryIdBySchema(subject, first)) + 1,
    versions: [ids.indexOf(await registry.getRegistryId(subject, 1)) + 1, ids.indexOf(await registry.getLatestSchemaId(subject)) + 1],
    refusal: await registry.register(other, options).catch(error => error.status),
  };
}

serve({ encode, decode: (topic, format, record) => connect().decode(record.value), administer });
