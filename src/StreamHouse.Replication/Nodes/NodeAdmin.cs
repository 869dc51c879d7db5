using StreamHouse.Broker;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Leading;
using StreamHouse.Replication.Routing;

namespace StreamHouse.Replication.Nodes;

/// <summary>Sends the requests of operators to the leader.</summary>
internal sealed class NodeAdmin(NodeParts node) : INodeAdmin
{
    /// <summary>An election takes less. The report keeps its leader for this long, so that it does not flicker.</summary>
    private static readonly TimeSpan ElectionMax = TimeSpan.FromSeconds(1);

    private static readonly LeaderCall List = new(CallNames.List, MayRepeat: true) { Limit = TimeSpan.FromSeconds(3) };

    public NodesReport Current => node.Finder.LostFor < ElectionMax ? node.Book.News : WithoutLeader();

    public DateTimeOffset? ReadMajorityTime() => node.MajorityTime.Read();

    public async Task<NodesReport> ListAsync(CancellationToken ct)
    {
        try
        {
            return await node.Leader.AskAsync<NodesReport>(List, "", ct);
        }
        catch (MetadataUnavailableException)
        {
            return WithoutLeader();
        }
    }

    public async Task<NodesReport> ProbeAsync(CancellationToken ct)
    {
        NodesReport report = await ListAsync(ct);
        bool[] areSilent = await TaskWaits.AllAsync(report.Nodes.Select(
            async n => n.IsLive && n.Id != node.Book.Id && (await node.Greeter.GreetAsync(new(n.Address, 0), ct)).Card?.Id != n.Id));

        // The leader has counted the copies of the silent nodes.
        return areSilent.Contains(true)
            ? report with { Nodes = [.. report.Nodes.Select((n, i) => n with { IsLive = n.IsLive && !areSilent[i], ScarceObjects = null })] }
            : report;
    }

    public Task JoinAsync(string name, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => node.Leader.AskAsync<bool>(new(CallNames.Keep, MayRepeat: true), name, ct));

    public Task LeaveAsync(string name, string? successor, bool force, CancellationToken ct) => StorageFaults.TranslateAsync(
        () => node.Leader.AskAsync<bool>(new(CallNames.Leave, MayRepeat: true), new LeaveRequest(name, successor, force), ct));

    private NodesReport WithoutLeader() => node.Book.News with
    {
        Leader = null,
        Nodes = [.. node.Book.News.Nodes.Select(n => n with { IsLive = node.Finder.HasHeard(n.Id) })],
    };
}
