using System.Net;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using static StreamHouse.IntegrationTests.Registry.SerdesRun;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>Other projects' serializers use the registry unchanged.</summary>
public sealed class SerializerTests(SerdesRun run) : IClassFixture<SerdesRun>
{
    [Theory]
    [InlineData(Dotnet)]
    [InlineData(JavaScript)]
    [InlineData(KafkaJs)]
    [InlineData(Python)]
    public async Task A_client_reads_what_all_have_written(string reader)
    {
        ISerdes client = await run.ClientAsync(reader);

        // kafkajs writes Protobuf without message indexes. Confluent's deserializers refuse that, with any registry.
        WrittenRecord[] records = [.. run.Records.Where(record => Supports(reader, record.Format, record.Mode)
            && (reader == KafkaJs || record is not { Writer: KafkaJs, Format: SchemaType.Protobuf }))];
        Dictionary<string, Order> values = await client.ReadAsync(records.ToDictionary(record => record.Topic, record => record.Format));

        records.Length.ShouldBeGreaterThanOrEqualTo(16);
        records.Select(record => values[record.Topic]).ShouldBe(records.Select(record => record.Value));
    }

    [Theory]
    [InlineData(Dotnet, 7)]
    [InlineData(JavaScript, 10)]
    [InlineData(KafkaJs, 3)]
    [InlineData(Python, 15)]
    public async Task A_client_administers_a_subject(string client, int calls)
    {
        JsonNode expected = JsonNode.Parse("""
            {
              "isListed": true, "versions": [1, 2], "latest": "\"long\"", "versionOfFirst": 1, "isOtherCompatible": false, "refusal": 409,
              "level": "FULL", "hasIdThisVersion": true, "types": ["AVRO", "JSON", "PROTOBUF"], "contexts": ["."], "mode": "READWRITE",
              "isCustomerReferenced": true, "deletedVersion": 1, "deletedVersions": [2], "afterDeletion": 40401
            }
            """)!;

        // Confluent's JavaScript client forgets to escape the subject when it lists the versions.
        string subject = client == JavaScript ? client : $"{client}/subject";
        JsonObject answers = (await (await run.ClientAsync(client)).AdministerAsync(subject)).AsObject();

        answers.Count.ShouldBe(calls, answers.ToJsonString());
        foreach ((string call, JsonNode? answer) in answers)
        {
            answer!.ToJsonString().ShouldBe(expected[call]!.ToJsonString(), call);
        }
    }

    [Fact]
    public async Task The_topics_refuse_each_clients_record_once_it_is_cut_short()
    {
        DotnetSerdes dotnet = (DotnetSerdes)await run.ClientAsync(Dotnet);
        Dictionary<string, WrittenRecord> written = run.Records.ToDictionary(record => record.Topic);

        foreach (ConsumeResult<Ignore, byte[]> record in dotnet.FetchFirst(written.Keys))
        {
            record.Message.Headers.TryGetLastBytes("__value_schema_id", out _).ShouldBe(written[record.Topic].Mode == WriteMode.Header, record.Topic);
            Task cut = dotnet.SendAsync(record.Topic, record.Message.Value[..^1], record.Message.Headers);
            (await Should.ThrowAsync<ProduceException<Null, byte[]>>(cut, record.Topic)).Error.Code.ShouldBe(ErrorCode.InvalidRecord);
        }
    }

    [Fact]
    public async Task A_wrong_password_is_refused()
    {
        await run.ClientAsync(Dotnet);
        using CachedSchemaRegistryClient registry = DotnetSerdes.Connect(run.Site with { Password = "wrong" });

        (await Should.ThrowAsync<SchemaRegistryException>(registry.GetAllSubjectsAsync)).Status.ShouldBe(HttpStatusCode.Unauthorized);
    }
}
