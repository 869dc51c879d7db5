using System.Text.Json;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using StreamHouse.Client;
using StreamHouse.Client.Schemas;
using StreamHouse.Records;
using StreamHouse.Testing;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>The serializers of StreamHouse.Client.Schemas, against Confluent's.</summary>
public sealed class OwnSerializerTests
{
    [Fact]
    public async Task Each_reads_the_Avro_of_the_other()
    {
        await using TestServer server = await TestServer.StartAsync();
        await using StreamHouseClient client = new(server.GrpcAddress);
        using CachedSchemaRegistryClient rest = new(new SchemaRegistryConfig { Url = server.HttpAddress });
        IAsyncRecordSerializer own = new AvroRecordSerializer().ForClient(client);
        const string Text = """{"type":"record","name":"Bill","fields":[{"name":"to","type":"string"}]}""";
        GenericRecord bill = new((Avro.RecordSchema)Avro.Schema.Parse(Text));
        bill.Add("to", "Zoë");
        SerializationContext context = new(MessageComponentType.Value, "bills", []);

        byte[] ours = await own.SerializeAsync(bill, new("bills"));

        (await new AvroDeserializer<GenericRecord>(rest).DeserializeAsync(ours, isNull: false, context)).ShouldBe(bill);
        (await new AvroSerializer<GenericRecord>(rest).SerializeAsync(bill, context)).ShouldBe(ours);
        AvroSerializerConfig inHeader = new() { SchemaIdStrategy = SchemaIdSerializerStrategy.Header };
        byte[] theirs = await new AvroSerializer<GenericRecord>(rest, inHeader).SerializeAsync(bill, context);
        RecordHeader header = new(context.Headers[^1].Key, context.Headers[^1].GetValueBytes());
        (await own.DeserializeAsync<GenericRecord>(theirs, new("bills", Headers: [header]))).ShouldBe(bill);
    }

    [Fact]
    public async Task Each_reads_the_Json_of_the_other()
    {
        await using TestServer server = await TestServer.StartAsync();
        await using StreamHouseClient client = new(server.GrpcAddress);
        using CachedSchemaRegistryClient rest = new(new SchemaRegistryConfig { Url = server.HttpAddress });
        IAsyncRecordSerializer own = new JsonSchemaRecordSerializer(json: JsonSerializerOptions.Default).ForClient(client);
        Bill bill = new(3, "Zoë");

        byte[] ours = await own.SerializeAsync(bill, new("ours"));
        byte[] theirs = await new JsonSerializer<Bill>(rest).SerializeAsync(bill, new(MessageComponentType.Value, "theirs"));

        (await new JsonDeserializer<Bill>(rest).DeserializeAsync(ours, isNull: false, new(MessageComponentType.Value, "ours"))).ShouldBe(bill);
        (await own.DeserializeAsync<Bill>(theirs, new("theirs"))).ShouldBe(bill);
    }

    public sealed record Bill(int Id, string To);
}
