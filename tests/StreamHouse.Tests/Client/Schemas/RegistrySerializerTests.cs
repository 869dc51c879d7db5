using System.Text;
using Avro.Generic;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamHouse.Client;
using StreamHouse.Client.Schemas;
using StreamHouse.Client.Schemas.Formats;
using StreamHouse.Records;
using Messages = StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client.Schemas;

public sealed class RegistrySerializerTests : RegistryRig
{
    private static readonly RecordPart Value = new("orders");

    private RegistrySerializerOptions Options => new() { Registry = Registry };

    [Fact]
    public async Task Typed_records_get_the_framing_and_come_back()
    {
        await using StreamHouseClient client = new(
            PatientClient.Options(Server.GrpcAddress) with { Serializer = new AvroRecordSerializer() });
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync("orders", 42, new AvroOrder { Id = 1, Note = "a" });
        await producer.SendTombstoneAsync("orders", new AvroOrder { Id = 2 });
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign("orders", ConsumerStart.Earliest);

        List<ConsumedRecord<AvroOrder>> read = await consumer.ReadAsync<AvroOrder>(Ct).Take(2).ToListAsync(Ct);

        (read[0].Key, read[0].Value.Id, read[0].Value.Note, read[1].IsTombstone).ShouldBe(("42", 1, "a", true));
        (await StoredAsync())[0].Value!.Value.ToArray().ShouldBe(Framed((await Registry.GetVersionAsync("orders-value")).Id, 2, 2, (byte)'a'));
        read[1].KeyBytes.ToArray().ShouldBe(Framed((await Registry.GetVersionAsync("orders-key")).Id, 4, 0));
    }

    [Fact]
    public async Task Avro_resolves_a_writer_with_references_that_share_a_type()
    {
        await RegisterAsync("money", Avro("shop.Money", Id));
        const string Price = """{"name":"price","type":"shop.Money"}""";
        SchemaReferenceInfo money = new("shop.Money", "money", 1);
        await RegisterAsync("line", Avro("shop.Line", Price) with { References = [money] });
        int id = await RegisterAsync(
            "orders-value",
            Avro(AvroOrder.FullName, Price, """{"name":"line","type":"shop.Line"}""", Id) with { References = [new("shop.Line", "line", 1), money] });
        AvroRecordSerializer avro = new(Options);

        AvroOrder specific = await avro.DeserializeAsync<AvroOrder>(Framed(id, 2, 4, 6), Value);
        GenericRecord generic = await avro.DeserializeAsync<GenericRecord>(Framed(id, 2, 4, 6), Value);

        (specific.Id, specific.Note).ShouldBe((3, "none"));
        ((GenericRecord)generic["price"])["id"].ShouldBe(1);
        (await avro.SerializeAsync(generic, new("copies")))[5..].ShouldBe([2, 4, 6]);
    }

    [Fact]
    public async Task A_guid_and_a_header_name_the_schema_too()
    {
        SchemaVersionInfo version = (await Registry.RegisterAsync("orders-value", Avro(AvroOrder.FullName, Id))).Schema;
        byte[] guid = [1, .. version.Fingerprint.ToByteArray(bigEndian: true)];
        AvroRecordSerializer avro = new(Options);

        (await avro.DeserializeAsync<AvroOrder>((byte[])[.. guid, 6], Value)).Id.ShouldBe(3);
        (await avro.DeserializeAsync<AvroOrder>((byte[])[8], Value with { Headers = [new RecordHeader("__value_schema_id", guid)] })).Id.ShouldBe(4);
    }

    [Fact]
    public async Task Hostile_avro_fails_without_a_crash_or_a_large_allocation()
    {
        int chain = await RegisterAsync("chain", Avro(AvroOrder.FullName, $$"""{"name":"next","type":["null","{{AvroOrder.FullName}}"]}""", Id));
        int list = await RegisterAsync("list", Avro("List", """{"name":"items","type":{"type":"array","items":"null"}}"""));
        int text = await RegisterAsync("text", Avro("Text", Note));
        byte[] deep = Framed(chain, [.. Enumerable.Repeat((byte)2, 1_000_000)]), huge = [0xFE, 0xFF, 0xFF, 0xFF, 0x07];
        AvroRecordSerializer avro = new(Options);

        (await Should.ThrowAsync<Exception>(async () => await avro.DeserializeAsync<GenericRecord>(deep, Value))).Message.ShouldContain("too deeply");
        (await Should.ThrowAsync<Exception>(async () => await avro.DeserializeAsync<AvroOrder>(deep, Value))).Message.ShouldContain("too deeply");
        foreach ((int id, string cause) in new[] { (list, "more items"), (text, "ends before"), (200, "names schema 200") })
        {
            (await Should.ThrowAsync<Exception>(async () => await avro.DeserializeAsync<GenericRecord>(Framed(id, huge), Value)))
                .ToString().ShouldContain(cause);
        }
    }

    [Fact]
    public async Task Looking_up_registers_nothing_and_remembers_no_failure()
    {
        AvroRecordSerializer avro = new(Options with { Selection = SchemaSelection.LookUp, SubjectNameStrategy = SubjectNameStrategy.TopicRecord });

        (await Should.ThrowAsync<StreamHouseException>(async () => await avro.SerializeAsync(new AvroOrder(), Value)))
            .Code.ShouldBe(StreamHouseErrorCode.SchemaNotFound);
        int id = await RegisterAsync($"orders-{AvroOrder.FullName}", new(SchemaType.Avro, new AvroOrder().Schema.ToString()));

        (await avro.SerializeAsync(new AvroOrder(), Value)).ShouldBe(Framed(id, 0, 0));
        await Server.StopAsync();
        (await avro.SerializeAsync(new AvroOrder(), Value)).ShouldBe(Framed(id, 0, 0));
    }

    [Fact]
    public async Task The_latest_version_gets_a_payload_of_its_own_shape()
    {
        const string LongId = """{"name":"id","type":"long"}""";
        AvroRecordSerializer avro = new(Options with { Selection = SchemaSelection.Latest, LatestLifetime = TimeSpan.Zero });
        AvroOrder order = new() { Id = 1, Note = "a" };

        int first = await RegisterAsync("orders-value", Avro(AvroOrder.FullName, LongId));
        (await avro.SerializeAsync(order, Value)).ShouldBe(Framed(first, 2));
        int second = await RegisterAsync("orders-value", Avro(AvroOrder.FullName, """{"name":"n","type":"int","default":3}""", Note, LongId));
        (await avro.SerializeAsync(order, Value)).ShouldBe(Framed(second, 6, 2, (byte)'a', 2));
    }

    [Fact]
    public async Task Protobuf_registers_its_imports_and_names_its_message()
    {
        ProtobufRecordSerializer protobuf = new(Options);
        Messages.ShownRecord message = new() { Offset = 7, Headers = { new Messages.Header { Key = "from" } } };

        byte[] bytes = await protobuf.SerializeAsync(message, Value);

        SchemaVersionInfo version = await Registry.GetVersionAsync("orders-value");
        version.Definition.References.ShouldBe([new("streamhouse/v1/common.proto", "streamhouse/v1/common.proto", 1)]);
        bytes.ShouldBe(Framed(version.Id, [2, (byte)(2 * Messages.ShownRecord.Descriptor.Index), .. message.ToByteArray()]));
        Encoding.UTF8.GetString((await Registry.DecodeAsync([new(bytes)]))[0].Json.Span).ShouldContain("\"from\"");
        (await protobuf.DeserializeAsync<Messages.ShownRecord>(bytes, Value)).ShouldBe(message);
        (await Should.ThrowAsync<InvalidDataException>(async () => await protobuf.DeserializeAsync<Messages.Header>(bytes, Value)))
            .Message.ShouldBe("It is the message ShownRecord, not Header.");
        (await Should.ThrowAsync<InvalidDataException>(async () => await new AvroRecordSerializer(Options).DeserializeAsync<AvroOrder>(bytes, Value)))
            .Message.ShouldContain("is Protobuf");
    }

    [Fact]
    public async Task Protobuf_takes_the_indexes_of_the_latest_version()
    {
        int id = await RegisterAsync(
            "orders-value", new(SchemaType.Protobuf, """syntax = "proto3"; package streamhouse.v1; message Header { string key = 1; }"""));
        ProtobufRecordSerializer protobuf = new(Options with { Selection = SchemaSelection.Latest });

        (await protobuf.SerializeAsync(new Messages.Header { Key = "k" }, Value)).ShouldBe(Framed(id, 0, 10, 1, (byte)'k'));
    }

    [Fact]
    public void Indexes_of_a_nested_message_come_back()
    {
        int[] indexes = MessageIndexes.Of(DescriptorProto.Types.ReservedRange.Descriptor);
        ReadOnlyMemory<byte> bytes = MessageIndexes.Write(indexes);

        bytes.ToArray().ShouldBe([4, (byte)(2 * DescriptorProto.Descriptor.Index), 2]);
        MessageIndexes.Take(ref bytes).ShouldBe(indexes);
        bytes = (byte[])[0xFE, 0xFF, 0x7F];
        Should.Throw<InvalidDataException>(() => MessageIndexes.Take(ref bytes));
    }

    [Fact]
    public async Task A_json_type_can_gain_an_optional_property_and_the_server_accepts_its_payloads()
    {
        JsonSchemaRecordSerializer json = new(Options);

        byte[] older = await json.SerializeAsync(new Invoice(1), Value), newer = await json.SerializeAsync(new LaterInvoice(2, "x"), Value);

        SchemaVersionInfo second = await Registry.GetVersionAsync("orders-value", 2);
        newer.ShouldBe(Framed(second.Id, [.. """{"id":2,"note":"x"}"""u8]));
        (await Registry.EncodeAsync(second.Id, [newer.AsMemory(5), """{"id":"2"}"""u8.ToArray()])).Select(e => e.Problem is null)
            .ShouldBe([true, false]);
        (await json.DeserializeAsync<LaterInvoice>(older, Value)).ShouldBe(new LaterInvoice(1));
    }

    [Fact]
    public async Task A_given_json_schema_names_the_subject_by_its_title()
    {
        JsonSchemaRecordSerializer json = new(
            Options with { SubjectNameStrategy = SubjectNameStrategy.Record }, schemaOf: _ => new(SchemaType.Json, """{"title":"shop.Bill"}"""));

        byte[] bytes = await json.SerializeAsync(new Invoice(1), Value);

        bytes[..5].ShouldBe(Framed((await Registry.GetVersionAsync("shop.Bill")).Id));
    }

    [Fact]
    public async Task The_cache_shares_a_load_and_forgets_the_oldest()
    {
        TaskCompletionSource gate = new();
        int loads = 0;
        BoundedCache<int, int> cache = new(2, lifetime: null, async _ =>
        {
            await gate.Task;
            return Interlocked.Increment(ref loads);
        });

        await Should.ThrowAsync<OperationCanceledException>(async () => await cache.GetAsync(1, new CancellationToken(canceled: true)));
        ValueTask<int> shared = cache.GetAsync(1, Ct);
        gate.SetResult();

        (await shared, await cache.GetAsync(2, Ct), await cache.GetAsync(3, Ct)).ShouldBe((1, 2, 3));
        (await cache.GetAsync(2, Ct), await cache.GetAsync(1, Ct)).ShouldBe((2, 4));
    }

    private sealed record Invoice(int Id);

    private sealed record LaterInvoice(int Id, string? Note = null);
}
