using System.Text;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>streamctl against a real server with logins.</summary>
public sealed class StreamctlSecurityTests : IAsyncLifetime
{
    private const int NotAllowed = 7;

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-contexts-").FullName;
    private readonly Dictionary<string, string> _environment = [];
    private SecuredServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await SecuredServer.StartAsync(TestSite.Quiet);
        _environment["XDG_CONFIG_HOME"] = _folder;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Users_rights_and_quotas_are_managed_through_contexts()
    {
        string address = _server.Running.Grpc.GetLeftPart(UriPartial.Authority);
        (await FailAsync($"topic list --addr {address}", NotAllowed)).ShouldContain("--user");
        (await RunAsync($"context add ops --addr {address} --user admin --password admin-secret")).Error.ShouldContain("warning");
        await RunAsync("user add carol", "carol-secret\n");
        _environment["STREAMHOUSE_PASSWORD"] = "carol-secret";
        await RunAsync($"context add app --addr {address} --user carol");
        _environment.Remove("STREAMHOUSE_PASSWORD");
        await RunAsync("topic create shop.orders");

        (await FailAsync("produce shop.orders --context app", NotAllowed, "x\n")).ShouldContain("lacks the right");
        await RunAsync("acl add carol write --topic shop. --prefix");
        await RunAsync("produce shop.orders --context app", "x\n");
        (await RunAsync("acl list carol -o json")).Json.EnumerateArray().Single().GetProperty("prefix").GetBoolean().ShouldBeTrue();
        (await FailAsync("acl remove carol write --topic shop.")).ShouldContain("--prefix");
        await RunAsync("acl remove carol write --topic shop. --prefix");
        await FailAsync("produce shop.orders --context app", NotAllowed, "x\n");

        (await RunAsync("quota set --for-user * producer_byte_rate=1000")).Output.ShouldContain("1000");
        (await FailAsync("quota set --for-user carol producer_rate=1")).ShouldContain("producer_byte_rate");
        await RunAsync("quota unset --for-user * producer_byte_rate");
        (await RunAsync("quota list -o json")).Json.GetArrayLength().ShouldBe(0);

        (await FailAsync("user add dave", input: "short\n")).ShouldContain("8 to");
        await RunAsync("user passwd carol", "another-secret\n");
        await FailAsync("user whoami --context app", NotAllowed);
        await RunAsync("user remove carol");
        (await RunAsync("user list")).Lines.Skip(1).Select(line => line.Split(' ')[0]).ShouldBe(["admin", "alice", "bob"]);

        (await RunAsync("context list")).Output.ShouldNotContain("-secret");
        (await Tool.RunAsync("stat", ["-c", "%a", $"{_folder}/streamhouse/contexts.json"], "")).Output.ShouldBe("600\n");
        await RunAsync("context use app");
        await RunAsync("context remove app");
        (await FailAsync("topic list --context app")).ShouldContain("app");
    }

    [Fact]
    public async Task Acls_for_subjects_are_added_listed_and_removed()
    {
        await RunAsync($"context add ops --addr {_server.Running.Grpc.GetLeftPart(UriPartial.Authority)} --user admin --password admin-secret");

        await RunAsync("acl add erin write --subject shop/größe.proto");
        await RunAsync("acl add erin describe --subject shop. --prefix");

        (await RunAsync("acl list erin -o json")).Json.EnumerateArray()
            .Select(acl => $"{acl.GetProperty("resource")} {acl.GetProperty("name")} {acl.GetProperty("prefix")}")
            .ShouldBe(["subject shop. True", "subject shop/größe.proto False"]);
        (await FailAsync($"acl add erin write --subject {new string('s', 501)}")).ShouldContain("at most 500");
        await FailAsync("acl remove erin describe --topic shop. --prefix");
        await RunAsync("acl remove erin describe --subject shop. --prefix");
        await RunAsync("acl remove erin write --subject shop/größe.proto");
        (await RunAsync("acl list erin -o json")).Json.GetArrayLength().ShouldBe(0);
    }

    private async Task<CliRun> RunAsync(string line, string input = "") => (await TryAsync(line, input)).Exits(0);

    private async Task<string> FailAsync(string line, int? exitCode = null, string input = "")
    {
        CliRun run = await TryAsync(line, input);
        (exitCode is null ? run.ExitCode != 0 : run.ExitCode == exitCode).ShouldBeTrue($"{line} ended with {run.ExitCode}: {run.Error}");
        return run.Error;
    }

    private Task<CliRun> TryAsync(string line, string input) =>
        CliRun.RunWithAsync(_environment.GetValueOrDefault, Encoding.UTF8.GetBytes(input), line.Split(' '), TestContext.Current.CancellationToken);
}
