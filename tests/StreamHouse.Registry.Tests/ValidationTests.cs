using Confluent.Kafka;
using StreamHouse.Client;

namespace StreamHouse.Registry.Tests;

/// <summary>Topics that demand schemas, with real producers.</summary>
public sealed class ValidationTests
{
    private const string Ids = "confluent.value.schema.validation=true", Payloads = "streamhouse.value.payload.validation=true";
    private const string Proto = "syntax = \"proto3\"; package p; message A { string s = 1; } message B { int32 n = 1; }";

    private static readonly string Order = Rest.Record("Order", "n:int", "city:string");

    [Fact]
    public async Task Topic_takes_only_the_ids_of_its_subject_and_null_values()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Ids);
        int own = await rig.Rest.RegisterAsync("t-value", Order), other = await rig.Rest.RegisterAsync("t-key", "\"int\"");

        (await rig.ProduceAsync("t", ("any"u8.ToArray(), Rig.Framed(own, 0xff)), (null, null))).ShouldBeNull();
        (await rig.ProduceAsync("t", (null, Rig.Framed(own)), (null, Rig.Framed(99))))!
            .ShouldMatch("InvalidRecord: .*Record 1 of the batch has a value with the schema id 99, which is not registered");
        (await rig.ProduceAsync("t", (null, Rig.Framed(other))))!.ShouldContain("no version of subject 't-value'");
        foreach (byte[] plain in new byte[][] { [], [0, 0], Rig.Framed(0), Rig.Framed(-1), [.. "{}"u8] })
        {
            (await rig.ProduceAsync("t", (null, plain)))!.ShouldStartWith("InvalidRecord");
        }
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/t-value");
        (await rig.ProduceAsync("t", (null, Rig.Framed(own)))).ShouldNotBeNull();

        (await rig.Client.Records.SearchAsync(new("t")).FirstAsync()).Records.Count.ShouldBe(2);
        (await rig.Rest.SendAsync("GET /metrics")).Text.ShouldContain("streamhouse_registry_refused_batches_total 8");
        await rig.Client.Admin.AlterTopicAsync("t", new() { ResetConfig = [Ids.Split('=')[0]] });
        (await rig.ProduceAsync("t", (null, [1]))).ShouldBeNull();
    }

    [Fact]
    public async Task Later_record_does_not_pass_with_the_first_one_of_its_batch()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Ids, "confluent.key.schema.validation=true");
        byte[] key = Rig.Framed(await rig.Rest.RegisterAsync("t-key", "\"int\"")), value = Rig.Framed(await rig.Rest.RegisterAsync("t-value", Order));
        byte[] byGuid = [1, .. (await rig.Client.Schemas.GetAsync(2)).Fingerprint.ToByteArray(bigEndian: true)];

        (await rig.ProduceAsync("t", (null, value), (key, null), (key, value))).ShouldBeNull();
        foreach ((byte[]? Key, byte[]? Value)[] batch in new (byte[]?, byte[]?)[][]
        {
            [(null, value), (value, value)], [(key, null), (key, key)], [(key, value), (key, value[..4])],
            [(key, value), (key, [9, .. value[1..]])], [(key, byGuid), (key, [.. byGuid[..^1], (byte)~byGuid[^1]])],
        })
        {
            (await rig.ProduceAsync("t", batch))!.ShouldContain("Record 1 of the batch");
        }
        object[] records = [new { value }, new { value, headers = new[] { new { key = "__value_schema_id", value = key } } }];
        (await rig.Rest.SendAsync("POST /v1/topics/t/records?encoding=base64", new { records }, "application/json")).Text.ShouldContain("Record 1 of");
    }

    [Theory]
    [InlineData("AVRO", "020261", "0202FF", "$.city")]
    [InlineData("PROTOBUF", "000A0161", "000A01FF", "$.s")]
    [InlineData("PROTOBUF", "02020805", "02020A0161", "$.n")]
    [InlineData("PROTOBUF", "0A0161", "0A01FF", "$.s")]
    [InlineData("JSON", "7B226E223A317D", "7B226E223A22227D", "$.n")]
    public async Task Refusal_of_a_payload_names_the_record_and_the_field(string type, string good, string bad, string field)
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Payloads, "streamhouse.key.payload.validation=true");
        string schema = type == "AVRO" ? Order : type == "JSON" ? """{"properties":{"n":{"type":"integer"}}}""" : Proto;
        int id = await rig.Rest.RegisterAsync("t-value", schema, type);
        await rig.Rest.RegisterAsync("t-key", schema, type);
        (byte[] fits, byte[] broken) = (Rig.Framed(id, Convert.FromHexString(good)), Rig.Framed(id, Convert.FromHexString(bad)));

        (await rig.ProduceAsync("t", (fits, fits))).ShouldBeNull();
        (await rig.ProduceAsync("t", (fits, fits), (fits, fits), (fits, broken)))!
            .ShouldContain($"Record 2 of the batch has a value that does not fit schema {id} at {field}.");
        (await rig.ProduceAsync("t", (broken, fits)))!.ShouldContain("Record 0 of the batch has a key");
    }

    [Theory]
    [InlineData("RecordNameStrategy", "p.B")]
    [InlineData("io.confluent.kafka.serializers.subject.TopicRecordNameStrategy", "t-p.B")]
    public async Task Record_name_strategies_look_at_the_message_of_each_record(string strategy, string subject)
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Ids, $"confluent.value.subject.name.strategy={strategy}");
        int id = await rig.Rest.RegisterAsync(subject, Proto, "PROTOBUF"), nameless = await rig.Rest.RegisterAsync("t-value", "\"int\"");

        (await rig.ProduceAsync("t", (null, Rig.Framed(id, 2, 2)))).ShouldBeNull();
        (await rig.ProduceAsync("t", (null, Rig.Framed(id, 2, 2)), (null, Rig.Framed(id, 0))))!.ShouldContain($"subject '{subject[..^1]}A'");
        (await rig.ProduceAsync("t", (null, Rig.Framed(id, 2, 4))))!.ShouldContain("names a message");
        (await rig.ProduceAsync("t", (null, Rig.Framed(nameless, 2)))).ShouldNotBeNull();
    }

    [Fact]
    public async Task Guid_with_two_imported_ids_counts_under_the_subjects_of_both()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Payloads, "confluent.value.subject.name.strategy=RecordNameStrategy");
        await rig.Rest.ExpectAsync(200, "PUT /mode", new { mode = "IMPORT" });
        await rig.Rest.ExpectAsync(200, "POST /subjects/old/versions", new { schema = Rest.Record("Order"), id = 1 });
        Answer second = await rig.Rest.ExpectAsync(200, "POST /subjects/Order/versions", new { schema = Rest.Record("Order"), id = 2 });

        (await rig.ProduceAsync("t", (null, [1, .. second["guid"].GetGuid().ToByteArray(bigEndian: true)]))).ShouldBeNull();
    }

    [Fact]
    public async Task Kafka_producer_gets_error_87_inside_a_compressed_batch_and_goes_on()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Payloads);
        int id = await rig.Rest.RegisterAsync("t-value", Order);
        byte[] guid = [1, .. (await rig.Client.Schemas.GetAsync(id)).Fingerprint.ToByteArray(bigEndian: true)];
        byte[] payload = [2, 120, .. Enumerable.Repeat((byte)'a', 60)];
        using IProducer<byte[]?, byte[]?> producer = rig.KafkaProducer(CompressionType.Zstd);

        await producer.ProduceAsync("t", new() { Value = Rig.Framed(id, payload) });
        (await Should.ThrowAsync<ProduceException<byte[]?, byte[]?>>(producer.ProduceAsync("t", new() { Value = Rig.Framed(id, payload[..^1]) })))
            .Error.Code.ShouldBe(ErrorCode.InvalidRecord);
        await producer.ProduceAsync("t", new() { Value = [.. guid, .. payload] });
        (await producer.ProduceAsync("t", new() { Value = payload, Headers = new() { { "__value_schema_id", guid } } })).Offset.Value.ShouldBe(2);

        (await rig.Client.Records.SearchAsync(new("t") { JsonPath = "$.n == 1" }).FirstAsync())
            .Records.Select(r => r.ValueSchemaId).ShouldBe([id, id, id]);
    }

    [Fact]
    public async Task Dotnet_producer_gets_the_reason()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", Ids);
        await using Producer producer = rig.Client.CreateProducer();

        StreamHouseException refusal = await Should.ThrowAsync<StreamHouseException>(async () => await producer.SendAsync("t", "key", "plain"));

        refusal.Code.ShouldBe(StreamHouseErrorCode.InvalidRecord);
        refusal.Message.ShouldContain("names no schema");
    }
}
