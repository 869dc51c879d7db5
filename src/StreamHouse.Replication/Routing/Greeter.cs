using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Routing;

/// <summary>The answer of an address: a card, or why there is none.</summary>
internal sealed record Greeted(string Address, NodeCard? Card, Exception? Fault)
{
    public bool RefusesSecret => Fault is NodeUnavailableException { IsSecretWrong: true };
}

/// <summary>Exchanges cards with other nodes, and knows the addresses to try. Thread-safe.</summary>
internal sealed class Greeter(NodeCalls calls, INodeLinks links, RosterBook book, NodeTasks tasks)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ResolveInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private IReadOnlyList<string> _resolved = [];
    private Task _resolving = Task.CompletedTask;
    private long? _resolvedAt;

    /// <summary>The known nodes, the seeds, and the last addresses of the DNS name. It starts a new lookup in the background.</summary>
    public IReadOnlyList<CallTarget> ListTargets(bool onlySeated)
    {
        IEnumerable<CallTarget> nodes = (book.Roster?.Nodes ?? []).Where(n => n.State != NodeState.Left && (n.IsSeated || !onlySeated))
            .Select(n => new CallTarget(book.AddressOf(n), n.Id == book.Id && book.IsChecked ? n.Id : 0));
        CallTarget[] self = book is { IsChecked: true, Id: not 0 } ? [new(book.Options.Address, book.Id)] : [];
        return [.. self.Concat(nodes).Concat(book.Options.Seeds.Concat(Resolve()).Select(a => new CallTarget(a, 0))).DistinctBy(t => t.Address)];
    }

    /// <summary>Greets all known addresses at once.</summary>
    public async Task<IReadOnlyList<Greeted>> GreetAllAsync(CancellationToken ct)
    {
        Resolve();
        await _resolving.EndsAsync(ct);
        return await TaskWaits.AllAsync(ListTargets(onlySeated: false).Select(target => GreetAsync(target, ct)));
    }

    public async Task<Greeted> GreetAsync(CallTarget target, CancellationToken ct)
    {
        NodeCard card;
        try
        {
            card = await calls.AskAsync<NodeCard>(target, CallNames.Hello, book.Describe(), Timeout, ct);
        }
        catch (Exception e) when (NodeTasks.IsPassing(e))
        {
            return new(target.Address, null, e);
        }
        book.Hear(card);
        return new(target.Address, card, null);
    }

    private IReadOnlyList<string> Resolve()
    {
        lock (_lock)
        {
            if (book.Options.Dns.Length > 0 && _resolving.IsCompleted && !(_resolvedAt is { } at && tasks.Clock.GetElapsedTime(at) < ResolveInterval))
            {
                _resolvedAt = tasks.Clock.GetTimestamp();
                _resolving = tasks.Run("lookup of Cluster:Dns", async ct => _resolved = await links.ResolveAsync(book.Options.Dns, ct));
            }
            return _resolved;
        }
    }
}
