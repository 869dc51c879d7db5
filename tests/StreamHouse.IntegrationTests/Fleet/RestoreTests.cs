using Npgsql;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Restores a fleet's database by the steps of docs/operations.md.</summary>
public sealed class RestoreTests(S3Server s3) : IClassFixture<S3Server>, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-restore-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_dump_of_a_running_fleet_has_its_records_and_takes_new_ones()
    {
        (string first, string restored) = (await CreateDatabaseAsync(), await CreateDatabaseAsync());
        await using (ServerProcess server = await StartAsync(first))
        {
            await StreamctlAsync(server, "topic create t --partitions 1");
            await StreamctlAsync(server, "produce t before");
            await RunAsync("pg_dump", "--format=custom", "--file=streamhouse.dump", first);
            await StreamctlAsync(server, "produce t lost");
            await server.StopAsync();
        }

        await RunAsync("pg_restore", "--no-owner", "--dbname", restored, "streamhouse.dump");

        await using ServerProcess again = await StartAsync(restored, "Broker:AcceptOldMetadata=true");
        await StreamctlAsync(again, "produce t after");
        (await StreamctlAsync(again, "consume t --output raw")).ShouldBe(["before", "after"]);
    }

    private static async Task<string> CreateDatabaseAsync()
    {
        NpgsqlConnectionStringBuilder database = new(await PostgresServer.CreateDatabaseAsync());
        return $"postgres://{database.Username}@{database.Host}:{database.Port}/{database.Database}";
    }

    private static async Task<string[]> StreamctlAsync(ServerProcess server, string command)
    {
        CliRun run = await CliRun.RunAsync(server.Grpc, [.. command.Split(' '), "--timeout", "1m"]);
        run.ExitCode.ShouldBe(0, run.Error);
        return run.Lines;
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        ToolRun run = await Tool.RunAsync(program, arguments, "", _folder);
        run.ExitCode.ShouldBe(0, run.Error);
    }

    private Task<ServerProcess> StartAsync(string database, params string[] settings)
    {
        string[] all = [.. settings, "Mode=Distributed", "Cluster:AgentId=node-1", $"EndpointsFile={_folder}/endpoints.json"];
        return ServerProcess.StartAsync(
            _folder, all.SelectMany(s => new[] { "--set", s }), new Dictionary<string, string>(s3.Environment) { ["DATABASE_URL"] = database });
    }
}
