using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Client.Schemas;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cli.Schemas;

public sealed class SchemaImportTests : SchemaCommandRig
{
    private readonly ConcurrentQueue<string> _logins = new();
    private readonly Dictionary<string, object> _routes = new() { ["/config"] = new { compatibilityLevel = "BACKWARD" } };

    [Fact]
    public async Task Another_server_is_copied_whole_and_again_only_what_is_new()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions(), PacedClock.Instance, Ct);
        await using StreamHouseClient client = new(PatientClient.Options(server.GrpcAddress));
        SchemaAdmin source = client.Schemas;
        await source.ImportAsync(new("z/money ü", 7, 500, Avro("Money", Id)));
        await source.RegisterAsync("a", Avro("Order", """{"name":"price","type":"Money"}""") with { References = [new("Money", "z/money ü", 7)] });
        await source.RegisterAsync("b", Avro("Order", Id));
        await source.RegisterAsync("b", Avro("Order", Id, Note));
        await source.DeleteVersionAsync("b", 1);
        await source.RegisterAsync("gone", new(SchemaType.Protobuf, """syntax = "proto3"; message A {}"""));
        await source.DeleteSubjectAsync("gone");
        await source.RegisterAsync("json", new(SchemaType.Json, """{"type":"object"}""") { Metadata = """{"properties":{"a":"b"}}""" });
        await source.ConfigureAsync("b", new() { Compatibility = "FULL" });
        await source.ConfigureAsync(null, new() { Compatibility = "NONE" });
        string import = $"schema import --from {server.HttpAddress}";

        (await RunAsync($"{import} --dry-run")).Lines[0].ShouldBe("Would copy 6 of 6 versions in 5 subjects.");
        (await ContentOfAsync(Registry)).ShouldBeEmpty();
        (await RunAsync($"{import} --prefix a")).Lines.ShouldBe(["Copied 2 of 2 versions in 2 subjects."]);
        (await RunAsync(import)).Lines.ShouldBe(
            ["Copied 4 of 6 versions in 5 subjects. 2 were here already.", "Set the level of b to FULL.", "Set the level of the registry to NONE."]);

        (await ContentOfAsync(Registry)).ShouldBe(await ContentOfAsync(source));
        (await RunAsync(import)).Lines.ShouldBe(["Copied 0 of 6 versions in 5 subjects. 6 were here already."]);
        await source.DeleteSubjectAsync("a");
        await source.DeleteSubjectAsync("z/money ü");
        (await RunAsync(import)).Lines[1..].ShouldBe(["Soft-deleted version 7 of z/money ü.", "Soft-deleted version 1 of a."]);
        (await ContentOfAsync(Registry)).ShouldBe(await ContentOfAsync(source));
        (await RegisterAsync("later", Avro("Later"))).ShouldBeGreaterThan(505);
    }

    [Fact]
    public async Task All_conflicts_are_listed_and_nothing_is_written()
    {
        int taken = await RegisterAsync("own", Avro("Own"));
        Serve(("fine", 10, "\"int\"", null), ("taken", taken, "\"long\"", null), ("twin", 10, "\"string\"", null), ("x", 11, "\"X\"", "y"),
            ("y", 12, "\"Y\"", "x"), ("z", 13, "\"Z\"", "absent"));
        await using WebApplication source = await MockHttp.StartAsync(RespondAsync);

        CommandRun run = await RunAsync($"schema import --from {source.Urls.Single()} -o json", exits: ExitCode.Failure);

        run.Json["conflicts"]!.AsArray().Select(conflict => (string?)conflict!["subject"])
            .ShouldBe(["taken", "twin", "x", "y", "z"], ignoreOrder: true);
        (await Registry.GetSubjectsAsync(new())).Subjects.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Odd_schemas_are_copied_and_a_context_or_a_subject_can_be_left_out()
    {
        Serve(("odd", 10, "\"Unknown\"", null), ("twin", 10, "\"int\"", null), (":.test:odd", 10, "\"long\"", null));
        await using WebApplication source = await MockHttp.StartAsync(
            context => context.Request.Headers.ContainsKey("Confluent-Accept-Unknown-Properties") ? RespondAsync(context) : Task.CompletedTask);
        string import = $"schema import --from {source.Urls.Single()}";

        (await RunAsync(import, exits: ExitCode.Failure)).Error.ShouldContain("--exclude");
        (await RunAsync($"{import} --from-context . --exclude tw*")).Lines.ShouldBe(["Copied 1 of 1 version in 1 subject."]);
    }

    [Fact]
    public async Task Each_setting_that_normalizes_gets_a_warning()
    {
        Serve(("plain", 10, "\"int\"", null), ("sorted", 11, "\"long\"", null));
        _routes["/config"] = _routes["/config/sorted"] = new { compatibilityLevel = "BACKWARD", normalize = true };
        await using WebApplication source = await MockHttp.StartAsync(RespondAsync);

        CommandRun run = await RunAsync($"schema import --from {source.Urls.Single()}");

        run.Error.Split('\n').Where(line => line.Contains("normalize is not copied")).Select(line => line.Split(' ')[^1])
            .ShouldBe(["/config.", "/config/sorted."]);
    }

    [Fact]
    public async Task A_listed_subject_whose_versions_are_not_found_gets_a_warning()
    {
        Serve(("fine", 10, "\"int\"", null), ("lost", 11, "\"long\"", null));
        _routes.Remove("/subjects/lost/versions");
        await using WebApplication source = await MockHttp.StartAsync(RespondAsync);

        (await RunAsync($"schema import --from {source.Urls.Single()}")).Error.ShouldContain("lists the subject lost, but no version");
    }

    [Fact]
    public async Task A_busy_source_below_a_path_gets_its_login_over_tls()
    {
        using TestAuthority authority = new(Folder, "authority") { Address = IPAddress.Loopback };
        (string certificatePath, string keyPath) = authority.Issue("registry");
        using X509Certificate2 certificate = X509Certificate2.CreateFromPemFile(certificatePath, keyPath);
        Serve(("orders-value", 42, "\"int\"", null));
        int requests = 0;
        await using WebApplication source = await MockHttp.StartAsync(
            context =>
            {
                context.Request.Path = context.Request.Path.StartsWithSegments("/base", out PathString rest) ? rest : "/outside";
                (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, "0");
                return Interlocked.Increment(ref requests) == 1 ? Task.CompletedTask : RespondAsync(context);
            },
            certificate: certificate);
        string import = $"schema import --from {source.Urls.Single()}/base/";
        Save("password", "secret\r\n");

        (await RunAsync(import, exits: ExitCode.Failure)).Error.ShouldContain("--from-tls-ca");
        await RunAsync($"{import} --from-tls-ca {authority.Path} --from-user ann --from-password-file @password");
        Variables["STREAMCTL_FROM_TOKEN"] = "abc.def";
        await RunAsync($"{import} --from-tls-ca {authority.Path}");

        _logins.Distinct().ShouldBe([$"Basic {Convert.ToBase64String("ann:secret"u8)}", "Bearer abc.def"]);
        (await Registry.GetVersionAsync("orders-value")).Id.ShouldBe(42);
    }

    [Full]
    [Fact]
    public async Task A_source_that_misbehaves_gets_a_clear_failure()
    {
        await using WebApplication other = await MockHttp.StartAsync(RespondAsync);
        await using WebApplication source = await MockHttp.StartAsync(context => context.Request.Path.Value!.Split('/')[1] switch
        {
            "moved" => Results.Redirect(other.Urls.Single()).ExecuteAsync(context),
            "locked" => Results.Json(new { message = "No\e[2J entry" }, statusCode: 401).ExecuteAsync(context),
            "page" => context.Response.WriteAsync("<html>"),
            "huge" => context.Response.Body.WriteAsync(new byte[33 << 20]).AsTask(),
            "silent" => RealTime.HangAsync(context.RequestAborted),
            _ => Results.NotFound().ExecuteAsync(context),
        });
        Variables["STREAMCTL_FROM_TOKEN"] = "abc";

        foreach ((string path, int code, string cause) in new[]
        {
            ("moved", ExitCode.Failure, "It redirects to"), ("locked", ExitCode.NotAllowed, @"No\u{1B}[2J entry"),
            ("page", ExitCode.Failure, "not that of a schema registry"), ("huge", ExitCode.Failure, "is larger than"),
            ("silent --timeout 200ms", ExitCode.Failure, "did not respond in time"), ("else", ExitCode.Failure, "is no schema registry"),
        })
        {
            (await RunAsync($"schema import --from {source.Urls.Single()}/{path}", exits: code)).Error.ShouldContain(cause);
        }
        _logins.ShouldBeEmpty();
        string withLogin = source.Urls.Single().Replace("//", "//ann:secret@", StringComparison.Ordinal);
        (await RunAsync($"schema import --from {withLogin}", exits: ExitCode.Usage)).Error.ShouldNotContain("secret");
    }

    private static async Task<List<string>> ContentOfAsync(SchemaAdmin registry)
    {
        List<string> content = [];
        await foreach (SubjectInfo subject in registry.ListSubjectsAsync(new() { IncludeDeleted = true }))
        {
            foreach (SchemaVersionInfo listed in (await registry.DescribeSubjectAsync(subject.Name, includeDeleted: true)).Versions)
            {
                SchemaVersionInfo version = await registry.GetVersionAsync(subject.Name, listed.Version, includeDeleted: true);
                content.Add($"{JsonSerializer.Serialize(version with { RegisteredAt = null })} {subject.Settings}");
            }
        }
        return content;
    }

    // Like Karapace, the mock has no route /schemas.
    private void Serve(params (string Subject, int Id, string Schema, string? Uses)[] versions)
    {
        _routes["/subjects"] = versions.Select(version => version.Subject);
        foreach ((string subject, int id, string schema, string? uses) in versions)
        {
            _routes[$"/subjects/{subject}/versions"] = new[] { 1 };
            _routes[$"/subjects/{subject}/versions/1"] =
                new { id, schema, references = uses is null ? null : new[] { new { name = uses, subject = uses, version = 1 } } };
        }
    }

    private Task RespondAsync(HttpContext context)
    {
        _logins.Enqueue(context.Request.Headers.Authorization.ToString());
        context.Response.StatusCode = _routes.TryGetValue(context.Request.Path.Value!, out object? body) ? 200 : 404;
        return context.Response.WriteAsJsonAsync(body);
    }
}
