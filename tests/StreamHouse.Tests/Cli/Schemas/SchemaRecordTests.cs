using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using StreamHouse.Cli.Consuming;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Records;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Client.Schemas;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cli.Schemas;

/// <summary><c>produce</c> and <c>consume</c> with registered schemas.</summary>
public sealed class SchemaRecordTests : SchemaCommandRig
{
    [Fact]
    public async Task Many_lines_are_encoded_and_decoded_in_order()
    {
        int id = await RegisterAsync("orders-value", Avro("Order", Id));
        string[] lines = [.. Enumerable.Range(0, 9000).Select(n => $$"""{"id":{{n}}}""")];

        await RunAsync($"produce orders --value-schema {id}", string.Join("\r\n", lines));

        (await RunAsync("consume orders")).Lines.Select(line => line.Split('\t')[3]).ShouldBe(lines);
        (await RunAsync("consume orders --group g --limit 4001")).Lines.Length.ShouldBe(4001);
        (await RunAsync("consume orders --group g --limit 1")).Output.ShouldEndWith(lines[4001] + "\n");
    }

    [Fact]
    public async Task Printed_values_and_schemas_stay_valid_json_without_hidden_characters()
    {
        const string Text = "say \"hi\"\n\u202e \\";
        await RegisterAsync("orders-value", new(SchemaType.Json, "{\"title\":\"a\u00adb\"}"));
        await RunAsync("produce orders --value-schema orders-value", "{\"s\":\t\"say \\\"hi\\\"\\n\u202e \\\\\"}");

        string value = (await RunAsync("consume orders")).Lines[0].Split('\t')[3], schema = (await RunAsync("schema get orders-value")).Output;

        ((string?)JsonNode.Parse(value)!["s"], (string?)JsonNode.Parse(schema)!["title"]).ShouldBe((Text, "a\u00adb"));
        (value + schema).All(char.IsAscii).ShouldBeTrue();
        (await RunAsync("consume orders -o template={{valueJson|json}}")).Output.ShouldStartWith("{\"s\":");
        (await RunAsync("schema config ordrs-value --level full")).Error.ShouldContain("no version yet");
    }

    [Fact]
    public async Task A_line_that_does_not_fit_stops_after_the_lines_before_it()
    {
        int id = await RegisterAsync("orders-value", Avro("Order", Id));

        CommandRun run = await RunAsync(
            "produce orders --value-schema orders-value --null NULL", "{\"id\":1}\n\nNULL\n{\"id\":\"x\"}\n{\"id\":3}\n", ExitCode.Usage);

        run.Error.ShouldMatch($@"The value of line 4 does not fit schema {id}: .*\$\.id");
        run.Error.ShouldContain("stopped at line 4. 2 records were written.");
        (await StoredAsync()).Select(record => record.Value?.ToArray()).ShouldBe([Framed(id, 2), null]);
        await RunAsync("produce orders --value-schema missing {}", exits: ExitCode.NotFound);
        await RunAsync("produce orders --value-schema orders-value --value-message Order {}", exits: ExitCode.Usage);
    }

    [Fact]
    public async Task Lines_after_a_bad_one_are_not_written_although_they_were_encoded_ahead()
    {
        await RegisterAsync("orders-value", Avro("Order", Id));
        IEnumerable<string> lines = Enumerable.Range(1, 6000).Select(n => n == 2500 ? "{}" : $$"""{"id":{{n}}}""");

        CommandRun run = await RunAsync("produce orders --value-schema orders-value", string.Join('\n', lines), ExitCode.Usage);

        run.Error.ShouldContain("The value of line 2500 does not fit");
        (await StoredAsync()).Count.ShouldBe(2499);
    }

    [Fact]
    public async Task Json_output_keeps_the_stored_bytes_and_can_be_imported()
    {
        int key = await RegisterAsync("k", new(SchemaType.Json, """{"type":"object"}"""));
        int value = await RegisterAsync("v", new(SchemaType.Protobuf, """syntax = "proto3"; message A {} message B { int32 id = 1; }"""));
        await RunAsync("produce orders -i json --key-schema k --value-schema v --value-message B", """{"key":"{\"a\":1}","value":{"id":200}}""");
        await Server.CreateTopicAsync("copy");

        CommandRun export = await RunAsync("consume orders -o json");
        await RunAsync("produce copy -i json", export.Output);

        JsonObject line = export.Json.AsObject();
        ((int)line["keySchemaId"]!, (int)line["keyJson"]!["a"]!, (int)line["valueSchemaId"]!, (int)line["valueJson"]!["id"]!)
            .ShouldBe((key, 1, value, 200));
        (await StoredAsync("copy")).Single().Value!.Value.ToArray().ShouldBe(Framed(value, 2, 2, 8, 0xC8, 1));
        Array.ForEach(["keySchemaId", "keyJson", "valueSchemaId", "valueJson"], name => line.Remove(name));
        (await RunAsync("consume orders -o json --no-decode")).Json.ToJsonString().ShouldBe(line.ToJsonString());
        (await RunAsync("consume orders -o raw")).Output.ShouldStartWith("\0\0\0\0");
    }

    [Fact]
    public async Task Each_record_of_a_mixed_topic_stays_one_line()
    {
        (int avro, int json) = (await RegisterAsync("a", Avro("Order", Id)), await RegisterAsync("j", new(SchemaType.Json, "{}")));
        await using Producer producer = Client.CreateProducer();
        await producer.EnqueueAsync("orders", "text");
        await producer.EnqueueAsync("orders", "k", new byte[] { 6 }, [new RecordHeader("__value_schema_id", Framed(avro))]);
        await producer.EnqueueAsync("orders", Framed(200, 2));
        await producer.EnqueueAsync("orders", Framed(avro));
        await producer.EnqueueAsync("orders", Framed(json, [.. "[1,\n2]"u8]));
        await producer.FlushAsync(Ct);

        CommandRun run = await RunAsync("consume orders");

        string[] values = [.. run.Lines.Select(line => line.Split('\t')[3])];
        values[..2].ShouldBe(["text", """{"id":3}"""]);
        values[2..4].ShouldAllBe(stored => stored.StartsWith(@"\u{0}"));
        JsonNode.Parse(values[4])!.ToJsonString().ShouldBe("[1,2]");
        run.Error.ShouldContain($"the value of 0@3 does not fit schema {avro}");
        (await RunAsync("consume orders -o json")).Lines.Select(line => JsonNode.Parse(line)!["problem"] is not null)
            .ShouldBe([false, false, false, true, false]);
    }

    [Fact]
    public async Task A_user_who_may_not_read_the_schema_gets_the_stored_bytes()
    {
        TestServerOptions options = new()
        {
            Topics = { ["orders"] = 1 },
            Settings = { ["Security:CreateAdmin"] = "true", ["Security:AdminPassword"] = "long-secret" },
        };
        await using TestServer server = await TestServer.StartAsync(options, PacedClock.Instance, Ct);
        await using StreamHouseClient admin = new(
            PatientClient.Options(server.GrpcAddress) with { Login = new() { User = "admin", Password = "long-secret" } });
        await admin.Security.AddUserAsync("ann", "long-secret");
        await admin.Security.AddAclsAsync([new("User:ann", AccessOperation.Read, AccessResource.Topic, "orders")]);
        await admin.Schemas.RegisterAsync("private", Avro("Order", Id));
        (Variables["STREAMHOUSE_ADDR"], Variables["STREAMHOUSE_PASSWORD"]) = (server.GrpcAddress, "long-secret");
        await RunAsync("produce orders --value-schema private --user admin", """{"id":1}""");

        (await RunAsync("consume orders --user ann")).Output.ShouldEndWith(@"\u{1}\u{2}" + "\n");
        (await RunAsync("consume orders --user admin")).Output.ShouldEndWith("{\"id\":1}\n");
        await RunAsync("schema get private --user ann", exits: ExitCode.NotAllowed);
    }

    [Fact]
    public async Task An_older_server_is_asked_once_and_records_stay_as_they_are()
    {
        int calls = 0;
        await using WebApplication older = await MockHttp.StartOlderServerAsync(() => calls++);
        await using StreamHouseClient registry = new(PatientClient.Options(older.Urls.Single()));
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("orders", Framed(1, 2));
        await producer.SendAsync("orders", Framed(1, 4));
        using MemoryStream output = new();
        using StringWriter error = new();
        using RawFormatter formatter = new(null, null);
        Terminal terminal = new() { Input = Stream.Null, Output = output, Error = error };

        await new RecordPrinter(Client, new() { Topic = "orders" }, formatter, new(registry.Schemas, error), terminal).RunAsync(Ct);

        output.ToArray().ShouldBe([.. Framed(1, 2, 10), .. Framed(1, 4, 10)]);
        (calls, error.ToString()).ShouldBe((1, ""));
    }
}
