using System.Text.Json;
using System.Text.Json.Nodes;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Newtonsoft.Json.Serialization;
using NJsonSchema.NewtonsoftJson.Generation;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>Confluent's .NET serializers for Avro and JSON.</summary>
internal sealed class DotnetSerdes(RegistrySite site) : ISerdes
{
    private readonly IProducer<Null, byte[]> _producer = new ProducerBuilder<Null, byte[]>(KafkaConfig(site)).Build();

    public CachedSchemaRegistryClient Registry { get; } = Connect(site);

    private static NewtonsoftJsonSchemaGeneratorSettings CamelCase =>
        new() { SerializerSettings = new() { ContractResolver = new CamelCasePropertyNamesContractResolver() } };

    public static CachedSchemaRegistryClient Connect(RegistrySite site) =>
        new(new SchemaRegistryConfig { Url = site.Url, BasicAuthUserInfo = $"{site.User}:{site.Password}" });

    public async Task WriteAsync(string topic, WriteMode mode, Schema schema, Order value)
    {
        Headers headers = [];
        SerializationContext context = new(MessageComponentType.Value, topic, headers);
        bool isLatest = mode == WriteMode.Latest;
        SchemaIdSerializerStrategy place = mode == WriteMode.Header ? SchemaIdSerializerStrategy.Header : SchemaIdSerializerStrategy.Prefix;
        AvroSerializerConfig avro = new() { AutoRegisterSchemas = !isLatest, UseLatestVersion = isLatest, SchemaIdStrategy = place };
        JsonSerializerConfig json = new()
        {
            AutoRegisterSchemas = !isLatest,
            UseLatestVersion = isLatest,
            SchemaIdStrategy = place,
            LatestCompatibilityStrict = false,
        };
        byte[] payload = schema.SchemaType == SchemaType.Avro
            ? await new AvroSerializer<GenericRecord>(Registry, avro).SerializeAsync(ToRecord(value, schema), context)
            : await new JsonSerializer<Order>(Registry, json, CamelCase).SerializeAsync(value, context);
        await SendAsync(topic, payload, headers);
    }

    public Task SendAsync(string topic, byte[] payload, Headers? headers = null) =>
        _producer.ProduceAsync(topic, new Message<Null, byte[]> { Value = payload, Headers = headers });

    public async Task<Dictionary<string, Order>> ReadAsync(Dictionary<string, SchemaType> formats)
    {
        Dictionary<string, Order> values = [];
        foreach (ConsumeResult<Ignore, byte[]> record in FetchFirst(formats.Keys))
        {
            SerializationContext context = new(MessageComponentType.Value, record.Topic, record.Message.Headers);
            values[record.Topic] = formats[record.Topic] == SchemaType.Avro
                ? FromRecord(await new AvroDeserializer<GenericRecord>(Registry).DeserializeAsync(record.Message.Value, false, context))
                : await new JsonDeserializer<Order>(Registry, jsonSchemaGeneratorSettings: CamelCase).DeserializeAsync(record.Message.Value, false,
                    context);
        }

        return values;
    }

    public List<ConsumeResult<Ignore, byte[]>> FetchFirst(IReadOnlyCollection<string> topics)
    {
        ConsumerConfig config = new(KafkaConfig(site)) { GroupId = "dotnet", EnableAutoCommit = false };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        consumer.Assign(topics.Select(topic => new TopicPartitionOffset(topic, 0, Offset.Beginning)));
        return [.. topics.Select(_ => consumer.Consume(TimeSpan.FromMinutes(1)).ShouldNotBeNull())];
    }

    public async Task<JsonNode> AdministerAsync(string subject)
    {
        Schema first = new("\"int\"", SchemaType.Avro), other = new("\"boolean\"", SchemaType.Avro);
        await Registry.RegisterSchemaAsync(subject, first);
        await Registry.RegisterSchemaAsync(subject, new Schema("\"long\"", SchemaType.Avro));
        JsonNode facts = JsonSerializer.SerializeToNode(new
        {
            isListed = (await Registry.GetAllSubjectsAsync()).Contains(subject),
            versions = await Registry.GetSubjectVersionsAsync(subject),
            latest = (await Registry.GetLatestSchemaAsync(subject)).SchemaString,
            versionOfFirst = (await Registry.LookupSchemaAsync(subject, first, ignoreDeletedSchemas: true)).Version,
            isOtherCompatible = await Registry.IsCompatibleAsync(subject, other),
            refusal = (await Should.ThrowAsync<SchemaRegistryException>(() => Registry.RegisterSchemaAsync(subject, other))).ErrorCode,
        })!;
        await Registry.UpdateCompatibilityAsync(Compatibility.Full, subject);
        facts["level"] = (await Registry.GetCompatibilityAsync(subject)).ToString().ToUpperInvariant();
        return facts;
    }

    public ValueTask DisposeAsync()
    {
        _producer.Dispose();
        Registry.Dispose();
        return ValueTask.CompletedTask;
    }

    private static ClientConfig KafkaConfig(RegistrySite site) => new()
    {
        BootstrapServers = site.Bootstrap,
        SecurityProtocol = SecurityProtocol.SaslPlaintext,
        SaslMechanism = SaslMechanism.Plain,
        SaslUsername = site.User,
        SaslPassword = site.Password,
    };

    private static GenericRecord ToRecord(Order value, Schema schema)
    {
        Avro.SchemaNames names = new();
        GenericRecord customer = new((Avro.RecordSchema)Avro.Schema.Parse(RegistryTools.Read("customer.avsc"), names));
        GenericRecord order = new((Avro.RecordSchema)Avro.Schema.Parse(schema.SchemaString, names));
        customer.Add("name", value.Customer.Name);
        order.Add("id", value.Id);
        order.Add("count", value.Count);
        order.Add("customer", customer);
        return order;
    }

    private static Order FromRecord(GenericRecord order) =>
        new((string)order["id"], (int)order["count"], new((string)((GenericRecord)order["customer"])["name"]));
}
