using System.Collections.Concurrent;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Tests.Nodes;

/// <summary>A Raft cluster that reports what a test tells it to, and records the changes that it gets.</summary>
internal sealed class ScriptedNodes : INodeAdmin
{
    private readonly ConcurrentQueue<NodesReport> _next = [];
    private readonly ConcurrentQueue<string> _changes = [];

    /// <summary>Three live voters, node-1 to node-3.</summary>
    public static NodesReport Healthy { get; } = new("node-1", [Voter(1), Voter(2), Voter(3)])
    {
        Term = 7, VotersWanted = 3, CopiesWanted = 3, Objects = 1200,
    };

    public static NodesReport Leaderless { get; } = Healthy with { Leader = null };

    public NodesReport Current { get; set; } = Healthy;

    /// <summary>The errors of the next changes.</summary>
    public ConcurrentQueue<BrokerException> Refusals { get; } = [];

    /// <summary>The accepted changes so far.</summary>
    public string[] Changes => [.. _changes];

    /// <summary>Runs after each accepted change.</summary>
    public Action? AfterChange { get; set; }

    public static NodeReport Voter(int id) => new(id, $"node-{id}", $"10.0.0.{id}:50052", NodeState.Member)
    {
        Seat = NodeSeat.Voter, IsLive = true, Version = "0.5.0", Copies = 1200, CopyBytes = 3L << 30, FreeBytes = 40L << 30,
    };

    /// <summary>Returns <see cref="Healthy"/> with further nodes, or with other nodes in place of those that have their ids.</summary>
    public static NodesReport With(params NodeReport[] nodes) =>
        Healthy with { Nodes = [.. nodes.UnionBy(Healthy.Nodes, n => n.Id).OrderBy(n => n.Id)] };

    /// <summary>Each of the next lists returns one report. The last one stays.</summary>
    public void Play(params NodesReport[] reports) => Array.ForEach(reports, _next.Enqueue);

    public Task<NodesReport> ListAsync(CancellationToken ct) => Task.FromResult(_next.TryDequeue(out NodesReport? next) ? Current = next : Current);

    public Task JoinAsync(string name, CancellationToken ct) => ChangeAsync($"join {name}");

    public Task LeaveAsync(string name, string? successor, bool force, CancellationToken ct) =>
        ChangeAsync($"leave {name}{(successor is null ? "" : $" for {successor}")}{(force ? " by force" : "")}");

    private Task ChangeAsync(string change)
    {
        if (Refusals.TryDequeue(out BrokerException? refusal))
        {
            return Task.FromException(refusal);
        }
        _changes.Enqueue(change);
        AfterChange?.Invoke();
        return Task.CompletedTask;
    }
}
