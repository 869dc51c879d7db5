using System.Security.Cryptography;
using Npgsql;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Server;

/// <summary><c>streamhouse --check</c> names what fails and what to do, and changes nothing.</summary>
public sealed class StoresCheckTests(S3Server s3) : FolderTest, IClassFixture<S3Server>
{
    [Fact]
    public async Task A_data_folder_stays_as_it_is_and_its_faults_are_named()
    {
        string data = Path.Combine(Folder, "data");
        await Tool.OutputAsync(ServerProcess.Executable, ["--check", "--data-dir", data]);
        Directory.EnumerateFileSystemEntries(Folder).ShouldBeEmpty();

        await using (ServerProcess server = await TestSite.Busy.In(data).StartProcessAsync(new Dictionary<string, string>()))
        {
            await FillAsync(server);
            (await CheckAsync([], "--data-dir", data)).ShouldHave(ExitCode.Success, "ok       owner");
            await server.StopAsync();
        }
        string before = Contents();
        (await CheckAsync([], "--data-dir", data)).ShouldHave(ExitCode.Success, "ok       integrity", "current version", "No requirement fails");
        Contents().ShouldBe(before);

        Directory.Delete(Path.Combine(data, "objects"), recursive: true);
        (await CheckAsync([], "--data-dir", data)).ShouldHave(ExitCode.DataRefused, "FAILS    owner", "restore the objects");

        await File.WriteAllTextAsync(Path.Combine(data, "metadata.db"), new string('x', 5000), Ct);
        (await CheckAsync([], "--data-dir", data)).ShouldHave(ExitCode.DataRefused, "FAILS    integrity");

        string Contents() => string.Join('\n', Directory.EnumerateFileSystemEntries(data, "*", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(path => $"{path} {(File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "")}"));
    }

    [Fact]
    public async Task The_stores_of_a_fleet_stay_as_they_are_and_their_faults_are_named()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        Dictionary<string, string> fleet = new(s3.Environment)
        {
            ["DATABASE_URL"] = database, ["STREAMHOUSE_MODE"] = "Distributed", ["AGENT_ID"] = "a",
        };
        (await CheckAsync(fleet))
            .ShouldHave(ExitCode.Success, "The database is empty", "ok       conditional put", "warning  durability", "Set fsync=on.");
        (await PostgresServer.QueryAsync(database, "SELECT count(*) FROM pg_stat_user_tables")).ShouldBe(0L);
        (await ListAsync()).ShouldBeEmpty();

        TestSite site = TestSite.Busy.In(Folder).With(s3.Settings).With("Mode=Distributed", "Cluster:AgentId=a", $"Postgres:Url={database}");
        await using (EmbeddedServer server = await site.StartEmbeddedAsync())
        {
            await FillAsync(server);
            await server.StopAsync();
        }
        const string Changes = "SELECT xmin::text FROM cluster";
        (string keys, object? changes) = (await ListAsync(), await PostgresServer.QueryAsync(database, Changes));
        (await CheckAsync(fleet)).ShouldHave(ExitCode.Success, "ok       owner", "connections are free");
        (await ListAsync(), await PostgresServer.QueryAsync(database, Changes)).ShouldBe((keys, changes));

        string name = new NpgsqlConnectionStringBuilder(database).Database!;
        await PostgresServer.QueryAsync($"{database};Database=postgres", $"CREATE DATABASE {name}_copy TEMPLATE {name}");
        await PostgresServer.QueryAsync(database, $"CREATE ROLE {name} LOGIN; GRANT ALL ON SCHEMA public TO {name}; GRANT ALL ON cluster TO {name}");
        (await With("DATABASE_URL", $"{database};Database={name}_copy")).ShouldHave(ExitCode.DataRefused, "FAILS    owner", "Broker:DatabaseMoved");
        (await With("DATABASE_URL", await PostgresServer.CreateDatabaseAsync())).ShouldHave(ExitCode.DataRefused, "FAILS    owner", "holds cluster");
        (await With("DATABASE_URL", $"{database};Username={name}"))
            .ShouldHave(ExitCode.DataRefused, "FAILS    rights", "segments", "Make it their owner");
        (await With("DATABASE_URL", $"{database};Database=nowhere")).ShouldHave(ExitCode.DataRefused, "FAILS    connection", "CREATE DATABASE");
        (await With("DATABASE_URL", $"{database};Port={FreePorts.Next()}"))
            .ShouldHave(ExitCode.DataFolderUnusable, "FAILS    connection", "ok       put");
        (await With("AWS_SECRET_ACCESS_KEY", "wrong")).ShouldHave(ExitCode.ObjectStoreUnusable, "FAILS    credentials", "ok       schema");
        (await With("STREAMHOUSE_BUCKET", "absent")).ShouldHave(ExitCode.ObjectStoreUnusable, "FAILS    exists");

        await PostgresServer.QueryAsync(database, "INSERT INTO schema_version (version, applied_at) VALUES (999, 0)");
        (await CheckAsync(fleet)).ShouldHave(ExitCode.DataRefused, "FAILS    schema", "Upgrade it");

        Task<Report> With(string variable, string value) => CheckAsync(new Dictionary<string, string>(fleet) { [variable] = value });
    }

    [Fact]
    public async Task A_bucket_that_the_start_would_create_is_not_created()
    {
        Dictionary<string, string> environment = new(s3.Environment) { ["STREAMHOUSE_BUCKET"] = $"{s3.Bucket}-later" };

        (await CheckAsync(environment, "--data-dir", Folder, "--create-bucket")).ShouldHave(ExitCode.Success, "The first start creates it");

        (await CheckAsync(environment, "--data-dir", Folder)).ShouldHave(ExitCode.ObjectStoreUnusable, "FAILS    exists");
    }

    private static async Task FillAsync(IRunningServer server)
    {
        await CliRun.CheckAsync(server.Grpc, "topic create t --partitions 1 --durability object --timeout 1m");
        await CliRun.CheckAsync(server.Grpc, "produce t record --timeout 1m");
    }

    private static async Task<Report> CheckAsync(Dictionary<string, string> environment, params string[] arguments)
    {
        using StringWriter output = new();
        ServerSettings settings = new ServerCommand().Read(["--check", .. arguments], environment, output, output, out _)
            .ShouldNotBeNull($"{output}");
        return new Report(await new StoresCheck(settings, output).RunAsync(Ct), output.ToString());
    }

    private async Task<string> ListAsync()
    {
        using IBucket bucket = ((IBucketSettings)s3.Options)
            .Open(TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance);
        return string.Join('\n', await bucket.ListAsync("", null, 1000, Ct));
    }

    private sealed record Report(int ExitCode, string Text)
    {
        public void ShouldHave(int exitCode, params string[] parts)
        {
            TestContext.Current.TestOutputHelper!.WriteLine(Text);
            ExitCode.ShouldBe(exitCode, Text);
            Assert.All(parts, part => Assert.Contains(part, Text, StringComparison.Ordinal));
        }
    }
}
