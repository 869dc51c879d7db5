using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Tests.Cli.Schemas;

/// <summary>Files and command lines that look right, but are not what their author meant.</summary>
public sealed class CommonMistakeTests : SchemaCommandRig
{
    [Fact]
    public async Task Request_of_a_registry_is_unwrapped_by_streamctl_and_refused_by_the_server()
    {
        string request = new JsonObject { ["schema"] = Avro("Order", Id).Text, ["comment"] = "from a tool" }.ToJsonString();
        Save("request.json", request);

        (await RunAsync("schema register a @request.json -o json")).Json["type"]!.ToString().ShouldBe("avro");
        Save("own.json", (await RunAsync("schema get a -o json")).Output);
        (await RunAsync("schema register a @own.json")).Output.ShouldContain("has this schema already");
        (await Should.ThrowAsync<StreamHouseException>(() => RegisterAsync("b", new(SchemaType.Json, request)))).Message.ShouldContain("a request");
        using HttpResponseMessage refused = await PostAsync(request);
        refused.StatusCode.ShouldBe(HttpStatusCode.UnprocessableEntity);

        Save("sample.json", """{"id": 1, "city": "Rome"}""");
        (await RunAsync("schema check c @sample.json")).Output.ShouldContain("Warning: The schema has no keyword");
        (await RunAsync("schema register c @sample.json")).Error.ShouldContain("accepts every value");
        using HttpResponseMessage accepted = await PostAsync("{}");
        accepted.Headers.Warning.Single().Text.ShouldContain("accepts every value");
        (await Registry.RegisterAsync("d", new(SchemaType.Json, """{"required":["schema"]}"""), ct: Ct)).Warnings.ShouldBeEmpty();

        async Task<HttpResponseMessage> PostAsync(string schema)
        {
            using HttpClient http = new();
            return await http.PostAsJsonAsync($"{Server.HttpAddress}/subjects/b/versions", new { schema, schemaType = "JSON" }, Ct);
        }
    }

    [Fact]
    public async Task Json_schema_with_a_member_named_schema_is_no_request()
    {
        string[] schemas =
        [
            """{"schema": "The message of an order", "title": "Anything"}""",
            """{"schema": "{}", "oneOf": [{"type": "string"}, {"type": "integer"}]}""",
            """{"schema": "http://json-schema.org/draft-04/schema#", "id": "http://example.com/anything"}""",
            """{"properties": {"schema": {"type": "string"}}}""",
        ];
        foreach ((int index, string schema) in schemas.Index())
        {
            Save("a.json", schema);
            (await RunAsync($"schema register s{index} @a.json -o json")).Json["type"]!.ToString().ShouldBe("json");
        }
    }

    [Fact]
    public async Task Schema_that_is_still_a_quoted_string_is_explained()
    {
        Save("a.avsc", JsonValue.Create(Avro("Order", Id).Text).ToJsonString());

        (await RunAsync("schema register a @a.avsc", exits: ExitCode.Failure)).Error.ShouldContain("jq -r");
    }

    [Fact]
    public async Task Values_in_another_unit_or_layout_are_explained()
    {
        int id = await RegisterAsync("orders-value", Avro(
            "Order", """{"name":"day","type":{"type":"int","logicalType":"date"}}""",
            """{"name":"at","type":["null",{"type":"long","logicalType":"timestamp-millis"}]}"""));
        string produce = $"produce orders --value-schema {id}";

        (await RunAsync(produce, """{"day":20546,"at":1798302700000}""")).Error.ShouldBeEmpty();
        string warning = (await RunAsync(produce, "{\"day\":20260403,\"at\":1798302700}\n{\"day\":20260404,\"at\":1798302701}")).Error;
        warning.Split('\n', StringSplitOptions.RemoveEmptyEntries).ShouldHaveSingleItem()
            .ShouldMatch(@"line 1.*\$\.day.*digits of a date.*\$\.at.*like seconds");

        (await RunAsync(produce, "[\n  {}\n]", ExitCode.Usage)).Error.ShouldMatch(@"line 1.*open JSON object or array.*\n.*JSON array");
        (await RunAsync(produce, "{\n}", ExitCode.Usage)).Error.ShouldContain("jq -c . FILE");
        (await RunAsync(produce, "// Orders of April", ExitCode.Usage)).Error.ShouldContain("does not contain any JSON tokens");
        (await RunAsync("produce orders", "[\n  {}\n]")).Error.ShouldContain("JSON array");
    }

    [Fact]
    public async Task Error_in_a_schema_has_its_cause_and_its_line()
    {
        foreach (string name in (string[])["a.avsc", "a.json"])
        {
            Save(name, "{\n  \"type\": \"string\",\n\n}\n");
            (await RunAsync($"schema register a @{name}", exits: ExitCode.Failure)).Error
                .ShouldMatch("trailing comma.*See line 4, position 1");
            Save(name, "{\n  \"type\": \"string\"\n  \"doc\": \"\"\n}\n");
            (await RunAsync($"schema register a @{name}", exits: ExitCode.Failure)).Error.ShouldMatch("invalid after a value.*See line 3,");
            Save(name, "```json\n{}\n```\n");
            (await RunAsync($"schema register a @{name}", exits: ExitCode.Failure)).Error.ShouldContain("'`' is an invalid start");
        }
    }

    [Fact]
    public async Task Option_that_ends_with_its_equals_sign_is_empty()
    {
        await RunAsync("produce orders -v= --key k --value=--key");

        (await RunAsync("consume orders -o raw --key-separator :")).Output.ShouldBe("k:\nk:--key\n");
    }

    [Fact]
    public async Task Value_that_looks_like_an_empty_option_stays_whole()
    {
        await RunAsync("produce orders --key k -v --dir=");
        await RunAsync("produce orders --key k -v --from:");

        (await RunAsync("consume orders -o raw")).Output.ShouldBe("--dir=\n--from:\n");
    }

    [Fact]
    public async Task Paused_retention_is_shown_until_one_command_resumes_it()
    {
        await RunAsync("topic create a -c streamhouse.cleanup.paused=true");
        await RunAsync("topic create b -c streamhouse.cleanup.paused=true");

        (await RunAsync("topic describe a")).Output
            .ShouldMatch(@"PARTITION(?s:.*) unified\n\nSETTING.*\nstreamhouse.cleanup.paused.*\nAll other settings");
        (await RunAsync("topic resume --all --dry-run")).Output.ShouldBe("Would resume retention and compaction of a, b.\n");
        (await RunAsync("status")).Output.ShouldMatch("name +unified\n(?s:.*)paused for a, b");
        (await RunAsync("health")).Output.ShouldContain("warning: Retention and compaction are paused for a, b.");
        await RunAsync("topic resume --all");
        (await RunAsync("health -o json")).Json["warnings"]!.AsArray().ShouldBeEmpty();
    }
}
