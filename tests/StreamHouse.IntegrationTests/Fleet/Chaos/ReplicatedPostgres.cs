using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>A PostgreSQL primary with a synchronous standby. They change roles at each failover.</summary>
internal sealed class ReplicatedPostgres : IAsyncDisposable
{
    private static readonly string[] Settings = ["synchronous_standby_names=standby", "wal_retrieve_retry_interval=200ms", "wal_keep_size=64MB"];

    private readonly string _prefix = Path.Combine(Path.GetTempPath(), $"streamhouse-postgres-{Guid.NewGuid():N}");
    private int _primary = FreePorts.Next();
    private int _standby = FreePorts.Next();

    public Uri Primary => new($"postgres://streamhouse@127.0.0.1:{_primary}/postgres");

    /// <summary>A <c>DATABASE_URL</c> with both servers.</summary>
    public string UrlFor(string client) => $"postgres://streamhouse@127.0.0.1:{_primary},127.0.0.1:{_standby}/postgres?application_name={client}";

    /// <summary>Starts the servers that do not run.</summary>
    public async Task StartAsync()
    {
        if (!Runs(_primary))
        {
            await PostgresServer.ScriptAsync(["start", Folder(_primary), $"{_primary}", .. Settings]);
        }
        if (!Runs(_standby))
        {
            await PostgresServer.ScriptAsync("remove", Folder(_standby));
            await PostgresServer.ScriptAsync(["standby", Folder(_standby), $"{_primary}", $"port={_standby}", .. Settings]);
        }
    }

    public Task KillPrimaryAsync() => PostgresServer.ScriptAsync("stop", Folder(_primary));

    /// <summary>Makes the standby the primary. Its commits wait until <see cref="StartAsync"/> has made a new standby.</summary>
    public Task PromoteAsync()
    {
        (_primary, _standby) = (_standby, _primary);
        return PostgresServer.ScriptAsync("promote", Folder(_primary));
    }

    /// <summary>Runs a query for one number on the primary.</summary>
    public async Task<long> CountAsync(string sql) =>
        (long)(await PostgresServer.QueryAsync($"Host=127.0.0.1;Port={_primary};Username=streamhouse;Database=postgres", sql))!;

    public async ValueTask DisposeAsync()
    {
        await PostgresServer.ScriptAsync("remove", Folder(_primary));
        await PostgresServer.ScriptAsync("remove", Folder(_standby));
    }

    private bool Runs(int port) => File.Exists(Path.Combine(Folder(port), "data", "postmaster.pid"));

    private string Folder(int port) => $"{_prefix}-{port}";
}
