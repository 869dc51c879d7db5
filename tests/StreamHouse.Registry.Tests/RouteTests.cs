using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Registry.Tests;

/// <summary>The routes that the recordings lack.</summary>
public sealed class RouteTests
{
    private const string Proto = "syntax = \"proto3\"; package p; message A { string s = 1; }";

    private static readonly string One = Rest.Record("Order", "n:int"), Two = Rest.Record("Order", "n:int", "m:int=0");

    [Fact]
    public async Task Schema_is_found_by_its_guid_and_below_its_id()
    {
        await using Rig rig = await Rig.StartAsync();
        int id = await rig.Rest.RegisterAsync("a", One);
        await rig.Rest.RegisterAsync("b", One);
        await rig.Rest.RegisterAsync("b", Two);
        Guid guid = new(CryptographicOperations.HashData(new HashAlgorithmName("MD5"), Encoding.UTF8.GetBytes(One)), bigEndian: true);

        (await rig.Rest.SendAsync($"GET /schemas/ids/{id}"))["guid"].GetGuid().ShouldBe(guid);
        (await rig.Rest.SendAsync($"GET /schemas/guids/{guid}"))["schema"].GetString().ShouldBe(One);
        await rig.Rest.ExpectAsync(40403, $"GET /schemas/guids/{Guid.Empty}");
        (await rig.Rest.TextAsync($"GET /schemas/ids/{id}/schema")).ShouldBe(One);
        (await rig.Rest.TextAsync($"GET /schemas/ids/{id}/subjects")).ShouldBe("""["a","b"]""");
        (await rig.Rest.SendAsync("GET /schemas")).Json.GetArrayLength().ShouldBe(3);
        (await rig.Rest.SendAsync("GET /schemas?subjectPrefix=b&latestOnly=true")).Json.EnumerateArray()
            .Single().GetProperty("version").GetInt32().ShouldBe(2);
        (await rig.Rest.TextAsync("GET /subjects?subjectPrefix=:*:&offset=1&limit=1")).ShouldBe("""["b"]""");
        (await rig.Rest.TextAsync("GET /contexts")).ShouldBe("""["."]""");
        (await rig.Rest.TextAsync("GET /associations/resources/-/orders?resourceType=topic")).ShouldBe("[]");
    }

    [Theory]
    [InlineData("google/type/date.proto")]
    [InlineData("a%2Fb")]
    [InlineData("<b>a</b> & 'c' ?#")]
    public async Task Subject_keeps_every_character(string subject)
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync(subject, One);

        (await rig.Rest.SendAsync($"GET /subjects/{Uri.EscapeDataString(subject)}/versions/1"))["subject"].GetString().ShouldBe(subject);
        (await rig.Client.Schemas.GetVersionAsync(subject)).Subject.ShouldBe(subject);
    }

    [Fact]
    public async Task Bad_requests_get_the_protocols_errors_and_store_nothing()
    {
        await using Rig rig = await Rig.StartAsync();
        const string Register = "POST /subjects/s/versions";

        await rig.Rest.ExpectAsync(42208, "POST /subjects/a%0Ab/versions", new { schema = One });
        await rig.Rest.ExpectAsync(42208, $"POST /subjects/{new string('x', 501)}/versions", new { schema = One });
        await rig.Rest.ExpectAsync(42208, "POST /subjects/__GLOBAL/versions", new { schema = One });
        await rig.Rest.ExpectAsync(42208, "POST /subjects/:*:a/versions", new { schema = One });
        await rig.Rest.ExpectAsync(42208, "PUT /config/:.test:", new { compatibility = "NONE" });
        await rig.Rest.ExpectAsync(42209, Register, new { schema = new string(' ', 1 << 20) + One });
        await rig.Rest.ExpectAsync(42209, Register, $$"""{"references":[{{string.Join(',', Enumerable.Repeat("{}", 200_000))}}]}""");
        await rig.Rest.ExpectAsync(42201, Register, new { schema = new string('[', 100_000) });
        await rig.Rest.ExpectAsync(42201, Register, new { schema = "import \"/etc/passwd\";", schemaType = "PROTOBUF" });
        await rig.Rest.ExpectAsync(42201, Register, new { schema = One, references = Rest.Link("Order", "s") });
        await rig.Rest.ExpectAsync(42201, Register, new { schema = One, references = new object?[] { null } });
        await rig.Rest.ExpectAsync(42201, Register, new { schema = One, metadata = 5 });
        await rig.Rest.ExpectAsync(42201, Register, new { schema = One, metadata = new { properties = 7 } });
        await rig.Rest.ExpectAsync(400, Register, Encoding.Latin1.GetBytes("""{"schema":"\"int\"","metadata":{"properties":{"a":"é"}}}"""));
        await rig.Rest.ExpectAsync(400, Register, new { schema = new { type = "string" } });
        await rig.Rest.ExpectAsync(400, Register, """{"schema":"\ud800"}""");
        await rig.Rest.ExpectAsync(42202, "GET /subjects/s/versions/2147483648");
        await rig.Rest.ExpectAsync(400, "GET /subjects?limit=many");
        await rig.Rest.ExpectAsync(42204, "PUT /mode", new { mode = "SIDEWAYS" });
        await rig.Rest.ExpectAsync(42203, "PUT /config", new { compatibility = "NONE", alias = "other" });
        (await rig.Rest.TextAsync("GET /schemas")).ShouldBe("[]");
    }

    [Fact]
    public async Task Incompatible_schema_is_explained_by_its_path_and_rule()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync("s", One);
        object added = new { schema = Rest.Record("Order", "n:int", "city:string") };

        (await rig.Rest.ExpectAsync(409, "POST /subjects/s/versions", added))
            .Message.ShouldMatch("READER_FIELD_MISSING_DEFAULT_VALUE at /fields/1.*city");
        (await rig.Rest.SendAsync("POST /compatibility/subjects/s/versions?verbose=true", added))["messages"][0].GetString()!.ShouldContain("city");
        (await rig.Rest.TextAsync("POST /compatibility/subjects/new/versions", added)).ShouldBe("""{"is_compatible":true}""");
        await rig.Rest.ExpectAsync(409, "POST /subjects/s/versions", new { schema = Proto, schemaType = "PROTOBUF" });
    }

    [Fact]
    public async Task Read_only_modes_refuse_changes_but_answer_serializers()
    {
        await using Rig rig = await Rig.StartAsync();
        int id = await rig.Rest.RegisterAsync("s", One);
        await rig.Rest.ExpectAsync(200, "PUT /mode/s", new { mode = "READONLY" });

        (await rig.Rest.RegisterAsync("s", One)).ShouldBe(id);
        await rig.Rest.ExpectAsync(42205, "POST /subjects/s/versions", new { schema = Two });
        await rig.Rest.ExpectAsync(42205, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(42205, "PUT /config/s", new { compatibility = "NONE" });
        await rig.Rest.ExpectAsync(200, "PUT /mode/s", new { mode = "READWRITE" });
        await rig.Rest.ExpectAsync(200, "PUT /mode", new { mode = "READONLY" });
        await rig.Rest.RegisterAsync("s", Two);
        await rig.Rest.ExpectAsync(42205, "POST /subjects/other/versions", new { schema = Two });
        await rig.Rest.ExpectAsync(200, "PUT /mode", new { mode = "READONLY_OVERRIDE" });
        await rig.Rest.ExpectAsync(42205, "DELETE /subjects/s/versions/2");
        (await rig.Rest.TextAsync("DELETE /mode/s")).ShouldBe("""{"mode":"READWRITE"}""");
        await rig.Rest.ExpectAsync(40409, "GET /mode/s");
    }

    [Fact]
    public async Task Import_mode_takes_the_callers_numbers_and_never_gives_an_id_two_schemas()
    {
        await using Rig rig = await Rig.StartAsync();
        const string Register = "POST /subjects/s/versions";
        await rig.Rest.RegisterAsync("old", "\"string\"");
        await rig.Rest.ExpectAsync(42205, Register, new { schema = One, id = 500, version = 7 });
        await rig.Rest.ExpectAsync(42205, "PUT /mode", new { mode = "IMPORT" });
        await rig.Rest.ExpectAsync(200, "PUT /mode?force=true", new { mode = "IMPORT" });

        await rig.Rest.ExpectAsync(200, Register, new { schema = One, id = 500, version = 7 });
        await rig.Rest.ExpectAsync(200, Register, new { schema = One, id = 500, version = 7 });
        await rig.Rest.ExpectAsync(200, Register, new { schema = "\"int\"", id = 40, version = 2 });
        await rig.Rest.ExpectAsync(42205, Register, new { schema = Two, id = 500, version = 8 });
        await rig.Rest.ExpectAsync(42207, Register, new { schema = Two, id = 501, version = 7 });
        await rig.Rest.ExpectAsync(42205, Register, new { schema = Two, id = int.MaxValue });
        await rig.Rest.ExpectAsync(42205, Register, new { schema = Two });

        await rig.Rest.ExpectAsync(200, "PUT /mode", new { mode = "READWRITE" });
        (await rig.Rest.RegisterAsync("s", Two)).ShouldBe(501);
        (await rig.Rest.TextAsync("GET /subjects/s/versions")).ShouldBe("[2,7,8]");
    }

    [Fact]
    public async Task Id_is_not_used_again_after_a_permanent_deletion_and_a_restart()
    {
        await using Rig rig = await Rig.StartAsync();
        int kept = await rig.Rest.RegisterAsync("kept", Proto, "PROTOBUF"), gone = await rig.Rest.RegisterAsync("s", One);
        await rig.Rest.ExpectAsync(200, "PUT /config/kept", new { compatibility = "full" });
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s?permanent=true");

        await rig.Server.RestartAsync();

        await rig.Rest.ExpectAsync(40403, $"GET /schemas/ids/{gone}");
        (await rig.Rest.RegisterAsync("s", One)).ShouldBe(gone + 1);
        (await rig.Rest.TextAsync("GET /config/kept")).ShouldBe("""{"compatibilityLevel":"FULL"}""");
        string descriptor = (await rig.Rest.SendAsync($"GET /schemas/ids/{kept}?format=serialized"))["schema"].GetString()!;
        Convert.FromBase64String(descriptor).ShouldNotBeEmpty();
        (await rig.Rest.RegisterAsync("kept", descriptor, "PROTOBUF")).ShouldBe(kept);
    }

    [Fact]
    public async Task Soft_deleted_schema_keeps_what_it_refers_to_until_it_is_removed()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync("part", """{"type":"string"}""", "JSON");
        object whole = new { schema = """{"$ref":"part.json"}""", schemaType = "JSON", references = Rest.Link("part.json", "part", -1) };
        (await rig.Rest.SendAsync("POST /subjects/whole/versions", whole))["references"][0].GetProperty("version").GetInt32().ShouldBe(1);

        await rig.Rest.ExpectAsync(42206, "DELETE /subjects/part");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/whole");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/part");
        await rig.Rest.ExpectAsync(42201, "POST /subjects/whole/versions", whole);
        await rig.Rest.ExpectAsync(42206, "DELETE /subjects/part?permanent=true");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/whole?permanent=true");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/part?permanent=true");
    }

    [Fact, Full]
    public async Task Chain_of_references_has_a_limit_and_its_diamonds_are_parsed_once()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync("s0", "true", "JSON");
        for (int i = 1; i <= 101; i++)
        {
            object[] references = [.. Rest.Link("a", $"s{i - 1}"), .. Rest.Link("b", $"s{i - 1}")];
            object body = new { schema = """{"properties":{"a":{"$ref":"a"},"b":{"$ref":"b"}}}""", schemaType = "JSON", references };

            await rig.Rest.ExpectAsync(i <= 100 ? 200 : 42209, $"POST /subjects/s{i}/versions", body);
        }
    }

    [Fact]
    public async Task Normalization_finds_a_version_that_was_written_in_another_order()
    {
        await using Rig rig = await Rig.StartAsync();
        int id = await rig.Rest.RegisterAsync("s", """{"type":"string","minLength":1,"title":"T"}""", "JSON");
        object reordered = new { schema = """{"title":"T","type":"string","minLength":1}""", schemaType = "JSON" };

        (await rig.Rest.SendAsync("POST /subjects/s?normalize=True", reordered))["id"].GetInt32().ShouldBe(id);
        await rig.Rest.ExpectAsync(200, "PUT /config", new { normalize = true });
        (await rig.Rest.SendAsync("POST /subjects/s/versions", reordered))["id"].GetInt32().ShouldBe(id);
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(200, "POST /subjects/s?deleted=true", reordered);
    }

    [Theory]
    [InlineData("""{"type":"bytes","logicalType":"decimal","precision":4}""", """{"precision":4,"logicalType":"decimal","type":"bytes"}""")]
    [InlineData("""{"type":"fixed","name":"db-1.Größe","size":1}""", """{"type":"fixed","name":"Größe","namespace":"db-1","size":1}""")]
    public async Task Avro_schemas_of_other_libraries_have_one_id(string one, string other)
    {
        await using Rig rig = await Rig.StartAsync();

        (await rig.Rest.RegisterAsync("s", one)).ShouldBe(await rig.Rest.RegisterAsync("s", other));
    }

    [Fact]
    public async Task Metadata_makes_a_version_which_a_bare_schema_still_finds()
    {
        await using Rig rig = await Rig.StartAsync();
        int first = (await rig.Rest.SendAsync("POST /subjects/s/versions", Owned("ann")))["id"].GetInt32();
        int second = (await rig.Rest.SendAsync("POST /subjects/s/versions", Owned("bob")))["id"].GetInt32();

        second.ShouldNotBe(first);
        (await rig.Rest.RegisterAsync("s", One)).ShouldBe(second);
        (await rig.Rest.SendAsync("GET /subjects/s/metadata?key=owner&value=ann"))["id"].GetInt32().ShouldBe(first);
        await rig.Rest.ExpectAsync(40403, "GET /subjects/s/metadata?key=owner&value=eve");

        static object Owned(string owner) => new { schema = One, metadata = new { tags = (object?)null, properties = new { owner } } };
    }

    [Fact]
    public async Task Full_registry_refuses_new_versions_until_some_are_removed()
    {
        await using Rig rig = await Rig.StartAsync("Registry:BytesMax=1024");
        await rig.Rest.RegisterAsync("s", One);

        (await rig.Rest.ExpectAsync(42205, "POST /subjects/t/versions", new { schema = Two })).Message.ShouldContain("Registry:BytesMax");
        (await rig.Rest.SendAsync("GET /metrics")).Text.ShouldContain("streamhouse_registry_versions 1");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s?permanent=true");
        await rig.Rest.RegisterAsync("t", Two);
    }
}
