using System.Collections.Concurrent;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Stores;
using StreamHouse.Replication;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>A cluster of three voters with real folders and peer ports, but without engines.</summary>
internal sealed class BareNodes : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Undo> _opened = [];
    private readonly ConcurrentDictionary<string, ReplicatedNode> _nodes = [];

    public ClusterSite Site { get; } = TestSite.WithoutRetention.CreateClusterSite(voters: 3);

    /// <summary>The clock of the SQL statements.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public ReplicatedNode? Leader => _nodes.Values.FirstOrDefault(node => node.Inside.Replica?.Tenure is not null);

    public ReplicatedNode this[string name] => _nodes[name];

    /// <summary>Returns all rows of the tables, each with the name of its table, in a fixed order.</summary>
    public static string[] Dump(SqlSession session) =>
    [
        .. session.Query("SELECT name FROM sqlite_master WHERE type = 'table' AND name <> 'raft_position'", row => row.Text(0))
            .SelectMany(table => session.Stream($"SELECT * FROM {table}").Select(row => $"{table}: {string.Join('|', row.Select(TextOf))}"))
            .Order(StringComparer.Ordinal),
    ];

    public async Task StartAsync(string name, Func<NodeOptions, NodePorts, ReplicatedNode>? create = null, bool hasFolder = true)
    {
        Site.NodeOf(name).CheckTier();
        Undo undo = _opened[name] = new();
        Surroundings host = Site.SurroundingsOf(name) with { Clock = Clock };
        ClusterHost cluster = new(host, SecretFile.Read(Site.PathOf("secret")), null, undo)
        {
            CreateNode = create ?? ((options, ports) => new(options, ports)),
        };
        DataFolder? folder = hasFolder ? undo.Keep(DataFolder.Open(Site.PathOf(name), host.Options.Platform)) : null;
        _nodes[name] = await Task.Run(() => cluster.StartAsync(folder, CancellationToken.None));
    }

    public async Task StopAsync(string name)
    {
        _nodes.TryRemove(name, out _);
        if (_opened.TryRemove(name, out Undo? undo))
        {
            await undo.RunAsync();
        }
    }

    /// <summary>Waits until a node leads, and returns its name.</summary>
    public async Task<string> FindLeaderAsync() => (await Eventually.ValueAsync(
        () => Task.FromResult(_nodes.Where(node => node.Value.LeadsMetadata).Select(node => node.Key).FirstOrDefault()), name => name is not null))!;

    public Task<T> ReadAsync<T>(string name, Func<SqlSession, T> read) =>
        this[name].Inside.Replica!.Tables.File.ReadAsync(read, CancellationToken.None);

    public Task AwaitEqualTablesAsync() => Eventually.TrueAsync(async () =>
    {
        _nodes.Values.Where(node => node.Failed.IsCompleted).Select(node => node.Failed.Result).ShouldBeEmpty();
        if (Site.Seeds.Select(name => this[name].Inside.Replica!.Tables.Head).Distinct().Count() > 1)
        {
            return false;
        }
        string[][] dumps = await Task.WhenAll(Site.Seeds.Select(name => ReadAsync(name, Dump)));
        return dumps.All(dump => dump.SequenceEqual(dumps[0]));
    });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_opened.Keys.Select(StopAsync));
        Site.Dispose();
    }

    private static string TextOf(object? value) => value is byte[] bytes ? Convert.ToHexString(bytes) : $"{value ?? "NULL"}";
}
