using System.Reflection;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;
using SchemaType = StreamHouse.Client.SchemaType;

namespace StreamHouse.Registry.Tests;

/// <summary>Sends each operation of the registry without a login, with all other rights, and with its own.</summary>
public sealed class RightsTests
{
    private static readonly string One = Rest.Record("Order", "n:int"), Two = Rest.Record("Order", "n:int", "m:int=0");
    private static readonly SchemaDefinition Schema = new(SchemaType.Avro, One);
    private static readonly AccessRule Describe = On(AccessOperation.Describe), Write = On(AccessOperation.Write),
        Delete = On(AccessOperation.Delete);
    private static readonly AccessRule Configure = On(AccessOperation.AlterConfigs);
    private static readonly AccessRule ConfigureAll = new("User:alice", AccessOperation.AlterConfigs, AccessResource.Cluster);
    private static readonly AccessRule AlterCluster = new("User:alice", AccessOperation.Alter, AccessResource.Cluster);

    private static readonly (string Line, object? Body, AccessRule Need)[] Routes =
    [
        ("GET /subjects/s/versions", null, Describe), ("GET /subjects/s/versions/1", null, Describe),
        ("GET /subjects/s/versions/1/schema", null, Describe), ("GET /subjects/s/versions/1/referencedby", null, Describe),
        ("GET /subjects/s/metadata", null, Describe), ("POST /subjects/s", new { schema = One }, Describe),
        ("POST /compatibility/subjects/s/versions", new { schema = One }, Describe), ("GET /schemas/ids/1", null, Describe),
        ("GET /schemas/ids/1/schema", null, Describe), ("GET /schemas/ids/1/versions", null, Describe),
        ("GET /schemas/ids/1/subjects", null, Describe), ("GET /config/s", null, Describe), ("GET /mode/s", null, Describe),
        ("POST /subjects/s/versions", new { schema = One }, Write), ("DELETE /subjects/s/versions/9", null, Delete),
        ("DELETE /subjects/s?permanent=true", null, Delete), ("PUT /config/s", new { compatibility = "FULL" }, Configure),
        ("DELETE /config/s", null, Configure), ("PUT /mode/s", new { mode = "READWRITE" }, Configure), ("DELETE /mode/s", null, Configure),
        ("PUT /config", new { compatibility = "FULL" }, ConfigureAll), ("DELETE /config", null, ConfigureAll),
        ("PUT /mode", new { mode = "READWRITE" }, ConfigureAll), ("DELETE /mode", null, ConfigureAll),
    ];

    private static readonly (string Method, Func<SchemaAdmin, Task> Call, AccessRule[] Needs)[] Calls =
    [
        ("DescribeSubject", s => s.DescribeSubjectAsync("s"), [Describe]), ("GetSchema", s => s.GetAsync(1), [Describe]),
        ("GetSchema", s => s.GetVersionAsync("s"), [Describe]), ("LookupSchema", s => s.LookupAsync("s", Schema), [Describe]),
        ("CheckSchema", s => s.CheckAsync("s", Schema), [Describe]), ("DiffSchemas", s => s.DiffAsync("s", 1, 1), [Describe]),
        ("EncodePayloads", s => s.EncodeAsync(1, ["{}"u8.ToArray()]), [Describe]), ("ConfigureSchemas", s => s.GetSettingsAsync("s"), [Describe]),
        ("RegisterSchema", s => s.RegisterAsync("s", Schema), [Write]),
        ("ImportSchema", s => s.ImportAsync(new("s", 1, 1, Schema)), [Write, AlterCluster]),
        ("ConfigureSchemas", s => s.ConfigureAsync("s", new() { Compatibility = "FULL" }), [Configure]),
        ("ConfigureSchemas", s => s.ConfigureAsync(null, new() { Compatibility = "FULL" }), [ConfigureAll]),
        ("TrySchema", s => s.TryAsync("t", Schema), [new("User:alice", AccessOperation.Read, AccessResource.Topic, "t")]),
        ("DeleteSchema", s => s.DeleteSubjectAsync("s"), [Delete]),
    ];

    [Fact]
    public async Task Every_route_needs_exactly_its_right()
    {
        await using Rig rig = await StartAsync();
        using Rest alice = new(rig.Server.HttpAddress, "alice"), nobody = new(rig.Server.HttpAddress);
        foreach ((string line, object? body, AccessRule need) in Routes)
        {
            (await nobody.ExpectAsync(401, line, body)).Headers.WwwAuthenticate.ShouldNotBeEmpty();
            await GrantAsync(rig, AllBut(need));
            await alice.ExpectAsync(40301, line, body);
            await GrantAsync(rig, [need]);
            (await alice.SendAsync(line, body)).Status.ShouldBeOneOf([200, 404], line);
        }
    }

    [Fact]
    public async Task Every_call_needs_exactly_its_rights()
    {
        await using Rig rig = await StartAsync();
        await using StreamHouseClient alice = Rig.ClientOf(rig.Server, "alice"), nobody = Rig.ClientOf(rig.Server, null);
        await rig.CreateTopicAsync("t");
        foreach ((string method, Func<SchemaAdmin, Task> call, AccessRule[] needs) in Calls)
        {
            (await Should.ThrowAsync<StreamHouseException>(call(nobody.Schemas))).Code.ShouldBe(StreamHouseErrorCode.Unauthenticated);
            foreach (AccessRule need in needs)
            {
                await GrantAsync(rig, AllBut(need));
                (await Should.ThrowAsync<StreamHouseException>(call(alice.Schemas), method)).Code.ToString().ShouldEndWith("NotAuthorized");
            }
            await GrantAsync(rig, needs);
            await call(alice.Schemas);
        }

        // The next test has the calls that leave out what a user may not see.
        typeof(SchemaService.SchemaServiceBase).GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Select(m => m.Name).Except(Calls.Select(c => c.Method)).ShouldBe(["ListSubjects", "DecodePayloads"], ignoreOrder: true);
    }

    [Fact]
    public async Task Subject_of_another_user_shows_in_no_list_and_through_no_reference()
    {
        await using Rig rig = await StartAsync();
        int hidden = await rig.Rest.RegisterAsync("private", Rest.Record("Secret", "pin:int"));
        await rig.Rest.RegisterAsync("private-copy", One);
        await GrantAsync(rig, [On(AccessOperation.All)]);
        using Rest alice = new(rig.Server.HttpAddress, "alice");
        await using StreamHouseClient client = Rig.ClientOf(rig.Server, "alice");

        foreach (string line in new[] { "GET /subjects", "GET /schemas", "GET /schemas/ids/1/versions", $"GET /schemas/ids/{hidden}" })
        {
            (await alice.SendAsync(line)).Text.ShouldNotContain("private");
        }
        (await client.Schemas.GetSubjectsAsync(new())).Subjects.Select(s => s.Name).ShouldBe(["s"]);
        (await client.Schemas.DecodeAsync([new(Rig.Framed(hidden, 2)), new(Rig.Framed(1, 2))])).Select(d => d.SchemaId).ShouldBe([null, 1]);
        await alice.ExpectAsync(40301, "POST /subjects/s/versions", new { schema = "\"Secret\"", references = Rest.Link("Secret", "private") });
        await alice.ExpectAsync(200, "PUT /mode/s?force=true", new { mode = "IMPORT" });
        await alice.ExpectAsync(40301, "POST /subjects/s/versions", new { schema = Two, id = 77 });
    }

    [Fact]
    public async Task Changes_and_denials_are_audited_but_a_repeated_registration_is_not()
    {
        await using Rig rig = await StartAsync();
        using Rest alice = new(rig.Server.HttpAddress, "alice");
        await rig.Rest.RegisterAsync("s", One);
        await rig.Client.Schemas.ImportAsync(new("s", 2, 50, new(SchemaType.Avro, Two)));
        await rig.Rest.ExpectAsync(409, "POST /subjects/s/versions", new { schema = "\"int\"" });
        await alice.ExpectAsync(40301, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(200, "PUT /config/s", new { compatibility = "NONE" });
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s");

        string[] lines = await Eventually.ValueAsync<string[]>(
            async () => [.. (await rig.Client.Security.ListAuditEventsAsync(new())).Events.Where(e => e.Resource == "s")
                .Select(e => $"{e.Protocol} {e.User} {e.Action} {e.Outcome} {e.Details}")],
            found => found.Length >= 6);
        lines.ShouldBe(
            [
                "http admin register_schema succeeded version 1, id 1", "grpc admin import_schema succeeded version 2, id 50",
                "http admin register_schema failed IncompatibleSchema", "http alice access denied Delete on Subject",
                "http admin change_schema_settings succeeded compatibility=NONE", "http admin delete_schema succeeded soft: versions 1, 2",
            ],
            ignoreOrder: true);
    }

    private static AccessRule On(AccessOperation operation) => new("User:alice", operation, AccessResource.Subject, "s");

    private static AccessRule[] AllBut(AccessRule need) =>
    [
        new("User:alice", AccessOperation.All, AccessResource.Subject, "*"), new("User:alice", AccessOperation.All, AccessResource.Topic, "*"),
        new("User:alice", AccessOperation.All, AccessResource.Cluster), need with { IsDenial = true },
    ];

    private static async Task GrantAsync(Rig rig, AccessRule[] rules)
    {
        if (await rig.Client.Security.ListAclsAsync() is { Count: > 0 } former)
        {
            await rig.Client.Security.RemoveAclsAsync(former);
        }
        await rig.Client.Security.AddAclsAsync(rules);
    }

    private static async Task<Rig> StartAsync()
    {
        Rig rig = await Rig.StartAsync("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret");
        await rig.Client.Security.AddUserAsync("alice", "alice-secret");
        await rig.Rest.RegisterAsync("s", One);
        return rig;
    }
}
