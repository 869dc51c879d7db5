using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Cli.NodeLogs;
using StreamHouse.Contracts;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>A copy of a data folder, and the empty stores of a fleet.</summary>
internal sealed class MigrationRig(Site site) : IAsyncDisposable
{
    public Site Site => site;

    public string Data => Path.Combine(site.Folder, "data");

    /// <summary>The variables of streamctl.</summary>
    public Dictionary<string, string> Variables { get; } = site.Stores;

    public S3ObjectStore Bucket { get; } = new(site.Bucket.Options, TimeProvider.System, NullLogger<S3ObjectStore>.Instance);

    public static async Task<MigrationRig> CreateAsync(S3Gateway gateway, string original)
    {
        MigrationRig rig = new(await Site.CreateAsync(gateway));
        await DeployFiles.RunAsync("cp", "-a", "--sparse=always", original, rig.Data);
        return rig;
    }

    /// <summary>Runs the command, which must succeed.</summary>
    public async Task<CliRun> MigrateAsync(params string[] options) => (await RunAsync(options)).Exits(0);

    /// <summary>Runs the command, which must fail with a message. Returns its exit code.</summary>
    public async Task<int> RefusedAsync(string message, params string[] options)
    {
        CliRun run = await RunAsync(options);
        run.ExitCode.ShouldNotBe(0, run.Output);
        run.Error.ShouldContain(message, customMessage: run.Error);
        return run.ExitCode;
    }

    /// <summary>Starts a migration that fails after its first object.</summary>
    public async Task InterruptAsync()
    {
        using UnifiedSource source = UnifiedSource.Open(Data, null);
        MigrationRequest options = new(new ReadOnlyLogFolder(Path.Combine(Data, "wal")), site.Database, site.Bucket.Options);
        await Should.ThrowAsync<EndOfStreamException>(FleetMigration.RunAsync(source, options, _ => throw new EndOfStreamException(), Ct));
    }

    public Task<object?> QueryAsync(string sql) => PostgresServer.QueryAsync(site.Database, sql);

    public void ChangeSource(string sql)
    {
        using UnifiedSource source = UnifiedSource.Open(Data, null);
        source.Metadata.Write(session => session.ExecuteOnce(sql));
    }

    public Task<ServerProcess> StartFleetAsync() => site.StartAsync("node-1", new Dictionary<string, string>(site.Stores)
    {
        ["STREAMHOUSE_MODE"] = "Distributed", ["STREAMHOUSE_BIND"] = "*", ["STREAMHOUSE_SHUTDOWN_TIMEOUT"] = "25s", ["AGENT_ID"] = "node-1",
    });

    public Task<SqlMetadataStore> OpenFleetAsync() => SqlMetadataStore.OpenPostgresAsync(
        new PostgresOptions { Url = site.Database, CallTimeout = TimeSpan.FromMinutes(1) }, NullLogger<SqlMetadataStore>.Instance, Ct);

    public Task<SqlMetadataStore> OpenSourceAsync() =>
        SqlMetadataStore.OpenSqliteAsync(new SqliteOptions { Path = Path.Combine(Data, "metadata.db") }, TimeProvider.System, Ct);

    /// <summary>Checks which databases a server can open.</summary>
    public async Task ShouldBeOpenAsync(bool source, bool fleet) =>
        (await IsOpenAsync(OpenSourceAsync()), await IsOpenAsync(OpenFleetAsync())).ShouldBe((source, fleet));

    public ValueTask DisposeAsync()
    {
        Bucket.Dispose();
        return site.DisposeAsync();
    }

    private static async Task<bool> IsOpenAsync(Task<SqlMetadataStore> opening)
    {
        try
        {
            await (await opening).DisposeAsync();
            return true;
        }
        catch (BrokerException e) when (e.Message.Contains("is closed", StringComparison.Ordinal))
        {
            return false;
        }
    }

    private Task<CliRun> RunAsync(string[] options) =>
        CliRun.RunWithAsync(name => Variables.GetValueOrDefault(name), [], ["cluster", "migrate", Data, .. options], Ct);
}
