using System.Text.Json.Nodes;
using Npgsql;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Runs the example of docs/operate/zones.md: production and staging in two networks without a route between them.</summary>
[Long("It starts a fleet of its own.")]
public sealed class AgentGroupNetworkTests(S3Server s3) : IClassFixture<S3Server>, IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-pools-").FullName;
    private readonly Stack<IAsyncDisposable> _started = [];

    [Fact]
    public async Task Production_and_staging_never_try_to_connect_to_each_other()
    {
        RequiredTools.Require("socat", "kcat", "curl");
        string database = await PostgresServer.CreateDatabaseAsync();
        JsonNode[] examples = [.. GuidePages.BlocksOf("docs/operate/zones.md").Where(b => b.Language == "json").Select(b => JsonNode.Parse(b.Text)!)];
        Pool production = await LaunchAsync(examples[0], examples[1], database);
        Pool staging = await LaunchAsync(examples[1], examples[0], database);
        await Task.WhenAll(_started.OfType<ServerProcess>().Select(s => s.WaitUntilReadyAsync()));

        await Task.WhenAll(FillAsync(production), FillAsync(staging));
        await Task.WhenAll(TrespassAsync(production, staging), TrespassAsync(staging, production));
        await staging.Agent.KillAsync();
        await staging.Api.KillAsync();
        (await production.SucceedAsync(["kcat", "-b", production.Api.Kafka, "-C", "-e", "-t", production.Topic])).ShouldBe("kafka\ngrpc\n");
        (await production.Api.StopAsync()).ShouldBe(0, production.Api.Log);

        foreach ((Pool pool, Pool other) in new[] { (production, staging), (staging, production) })
        {
            pool.Network.CountAttempts().ShouldBe(0, $"{pool.Name} has tried to connect to {other.Name}");
            (await pool.Network.RunAsync(["curl", "--noproxy", "*", $"{other.Agent.Http}"])).ExitCode.ShouldBe(7, "there is no route");
            pool.Network.CountAttempts().ShouldBeGreaterThan(0, "the counter sees an attempt");
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable started in _started)
        {
            await started.DisposeAsync();
        }
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task FillAsync(Pool pool)
    {
        await pool.SucceedAsync(pool.Streamctl("topic", "create", pool.Topic, "--partitions", "1"));
        await pool.SucceedAsync(["kcat", "-b", pool.Api.Kafka, "-P", "-X", "enable.idempotence=true", "-t", pool.Topic], "kafka\n");
        await pool.SucceedAsync(pool.Streamctl("produce", pool.Topic, "grpc"));
        (await pool.SucceedAsync(pool.Streamctl("consume", pool.Topic, "--group", "billing", "--output", "raw"))).ShouldBe("kafka\ngrpc\n");
    }

    private static async Task TrespassAsync(Pool pool, Pool other)
    {
        List<string> lists = [await pool.SucceedAsync(pool.Streamctl("agent", "list", "--output", "json"))];
        (await pool.Network.RunAsync(pool.Streamctl("topic", "trim", other.Topic, "--all"))).Error.ShouldContain(other.Topic);
        foreach (ServerProcess server in new[] { pool.Agent, pool.Api })
        {
            string[] curl = ["curl", "-s", "--noproxy", "*"];
            string foreign = $"{server.Http}v1/topics/{other.Topic}";
            (await pool.SucceedAsync([.. curl, $"{foreign}/partitions/0/records?offset=0"])).ShouldContain("\"status\":404");
            (await pool.SucceedAsync([.. curl, "-X", "DELETE", foreign])).ShouldContain("\"status\":404");
            (await pool.SucceedAsync(["kcat", "-b", server.Kafka, "-L", "-t", other.Topic])).ShouldContain("with 0 partitions");
            lists.Add(await pool.SucceedAsync([.. curl, $"{server.Http}v1/topics"]));
            lists.Add(await pool.SucceedAsync(["kcat", "-b", server.Kafka, "-L"]));
        }
        foreach (string list in lists)
        {
            list.ShouldContain(pool.Name);
            list.ShouldNotContain(other.Name);
            list.ShouldNotContain(other.Agent.Http.Host);
        }
    }

    private async Task<Pool> LaunchAsync(JsonNode example, JsonNode other, string database)
    {
        string name = (string)example["Cluster"]!["AgentGroup"]!;
        string file = Path.Combine(_folder, $"{name}.json");

        // The clients of this test have no login, and its networks have no other machines.
        example["Security"]!.ToJsonString().ShouldBe("""{"CreateAdmin":true}""");
        example["Security"] = new JsonObject { ["AllowAnonymous"] = true };
        await File.WriteAllTextAsync(file, example.ToJsonString());
        IsolatedNetwork network = await IsolatedNetwork.CreateAsync(
            (string)example["Bind"]!, (string)other["Bind"]!, [new NpgsqlConnectionStringBuilder(database).Port, new Uri(s3.Endpoint).Port]);
        _started.Push(network);
        return new Pool(name, network, Launch("Agent"), Launch("Api"));

        ServerProcess Launch(string role)
        {
            string folder = Directory.CreateDirectory(Path.Combine(_folder, $"{name}-{role}")).FullName;
            string[] settings =
            [
                $"Role={role}", $"Cluster:AgentId={name}-{role}", "Cluster:SessionTimeToLive=120s", "Groups:InitialRebalanceDelay=0s",
                "ShutdownTimeout=25s", $"EndpointsFile={folder}/endpoints.json",
            ];
            ServerProcess server = TestSite.Busy.In(folder)
                .With(settings)
                .LaunchProcess(
                    new Dictionary<string, string>(s3.Environment) { ["DATABASE_URL"] = database }, args: ["--config", file],
                    shell: network.Enter);
            _started.Push(server);
            return server;
        }
    }

    private sealed record Pool(string Name, IsolatedNetwork Network, ServerProcess Agent, ServerProcess Api)
    {
        public string Topic => $"{Name}.orders";

        public string[] Streamctl(params string[] arguments) =>
            [CliRun.Executable, .. arguments, "--timeout", "90s", "-a", Api.Grpc.GetLeftPart(UriPartial.Authority)];

        public async Task<string> SucceedAsync(string[] command, string input = "")
        {
            ToolRun run = await Network.RunAsync(command[0] == "kcat" ? [.. command, "-m", "60"] : command, input);
            run.ExitCode.ShouldBe(0, $"{string.Join(' ', command)}\n{run.Error}\n{Agent.Log}\n{Api.Log}");
            return run.Output;
        }
    }
}
