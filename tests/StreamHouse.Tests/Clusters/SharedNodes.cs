using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Clusters;

/// <summary>The tests of this collection run one at a time on the same nodes.</summary>
[CollectionDefinition(nameof(SharedNodes))]
public sealed class SharedNodesDefinition : ICollectionFixture<SharedNodes>;

/// <summary>Three voters, and a process without a folder. All calls of that process cross HTTP and JSON.</summary>
public sealed class SharedNodes : IAsyncLifetime
{
    private static readonly string[] Kept = ["raft_cluster", "raft_nodes", "object_copies", "control_objects"];

    private readonly BorrowedClock _clock = new();
    private (string Table, object?[][] Rows)[] _empty = [];

    public SharedNodes() => Nodes = new() { Clock = _clock };

    internal BareNodes Nodes { get; }

    internal ISqlExecutor Sql => Nodes.Leader!.Inside.Replica!.Tenure!.Sql;

    public async ValueTask InitializeAsync()
    {
        await using (SqlMetadataStore fresh = await SqlMetadataStore.OpenInMemoryAsync(_clock, CancellationToken.None))
        {
            _empty = await fresh.Executor.ReadAsync(
                session => Migrations.TableNames(session.Dialect).Except(Kept)
                    .Select(table => (table, session.Stream($"SELECT * FROM {table}").Select(row => row.ToArray()).ToArray())).ToArray(),
                CancellationToken.None);
        }

        // An election would change the sessions under a test. The longest tick keeps a busy machine from causing one.
        Nodes.Site.Shared.Add("Cluster:Tick=200ms");
        await Task.WhenAll(
            Nodes.StartAsync("a"), Nodes.StartAsync("b"),
            Nodes.StartAsync("c", (options, ports) => new(options, ports with { Folder = Reversing(ports.Folder!) })));
        await Nodes.StartAsync("api", hasFolder: false);
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    /// <summary>Makes the tables those of a new store, and lets their statements use <paramref name="clock"/>.</summary>
    internal async Task<IMetadataStore> ResetAsync(TimeProvider clock)
    {
        _clock.Owner = clock;
        await Sql.WriteAsync(session => _empty.Sum(table => Refill(session, table.Table, table.Rows)), CancellationToken.None);

        // A new store would have got its schema at the time of the test's clock.
        await Sql.WriteAsync(session => session.Execute($"UPDATE schema_version SET applied_at = {session.Dialect.Now}"), CancellationToken.None);
        return Nodes["api"].Metadata.Store;
    }

    internal IObjectStore OpenObjects(bool ofHolder)
    {
        _clock.Owner = TimeProvider.System;
        return Nodes[ofHolder ? "b" : "api"].Objects;
    }

    /// <summary>Replays with unordered rows in the opposite order, as another version of SQLite may.</summary>
    private static HookedFolder Reversing(INodeFolder folder) =>
        new(folder) { OnOpen = file => file.Writer.ExecuteOnce("PRAGMA reverse_unordered_selects = ON") };

    private static int Refill(SqlSession session, string table, object?[][] rows)
    {
        session.Execute($"DELETE FROM {table}");
        foreach (object?[] row in rows)
        {
            (string Name, object? Value)[] values = [.. row.Select((value, i) => ($"@v{i}", value))];
            session.Execute($"INSERT INTO {table} VALUES ({string.Join(", ", values.Select(value => value.Name))})", values);
        }
        return rows.Length;
    }

    private sealed class BorrowedClock : TimeProvider
    {
        public TimeProvider Owner { get; set; } = System;

        public override DateTimeOffset GetUtcNow() => Owner.GetUtcNow();
    }
}
