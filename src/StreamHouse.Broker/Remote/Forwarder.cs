using System.Collections.Concurrent;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Sends appends to the processes that lead their partitions. Safe for concurrent use.</summary>
internal sealed class Forwarder(
    IPeerCalls peers, ClusterFollower cluster, TopicCatalog catalog, TailMemory memory, ZoneTraffic zones, IRandomSource random, TimeProvider clock)
{
    private readonly ConcurrentDictionary<TopicPartition, ForwardLane> _lanes = new();
    private readonly ConcurrentDictionary<Guid, PeerBreaker> _breakers = new();

    /// <summary>Limits the bytes of batches that wait for an answer.</summary>
    public TailMemory Memory => memory;

    public TimeProvider Clock => clock;

    public IRandomSource Random => random;

    /// <summary>The latch of the engine.</summary>
    public required FailureLatch Latch { get; init; }

    /// <summary>Counts the times of the appends that this process answers.</summary>
    public required ActivityLedger Activity { get; init; }

    /// <summary>Stores batches for appends by reference. Null if this process forwards all batches.</summary>
    public SharedUploader? Shared { get; init; }

    /// <summary>See <see cref="IPartitions.Append"/>.</summary>
    public Task<AppendResult> Append(in AppendRequest request)
    {
        if (!catalog.Contains(request.Partition) || catalog.Find(request.Partition.Topic) is not { } topic)
        {
            (BrokerErrorCode code, string message) = catalog.ExplainNotLed(request.Partition);
            return Task.FromResult(AppendResult.Refused(code, message));
        }
        if (BatchIntake.RefuseSize(request.Batch.Length, topic.Config) is { } refusal)
        {
            // The leader would refuse it too. But a batch that is too large breaks the connection, which others share.
            return Task.FromResult(refusal);
        }
        if (request.Batch.Length > memory.Options.WaitingBytesMax)
        {
            return Task.FromResult(AppendResult.Refused(
                BrokerErrorCode.BatchTooLarge,
                $"An API server forwards batches up to {memory.Options.WaitingBytesMax} bytes. Send less, or raise Tail:WaitingBytesMax."));
        }
        ForwardLane lane = _lanes.GetOrAdd(request.Partition, static (_, f) => new ForwardLane(f), this);
        return Shared?.Prepare(request, topic) is { } prepared ? lane.Append(prepared, byReference: true) : lane.Append(request, byReference: false);
    }

    /// <summary>Sends a batch to the process that leads its partition now.</summary>
    /// <param name="append">The batch, or a reference.</param>
    /// <param name="bytes">The size of the batches that wait for the answer.</param>
    public Task<PeerAnswer> SendAsync(in PeerAppend append, int bytes)
    {
        PartitionLeader lead = cluster.View.LeaderOf(append.Request.Partition);
        if (lead.Node is not { } leader)
        {
            return NotSent("No server leads this partition now. Retry.");
        }
        PeerBreaker breaker = _breakers.GetOrAdd(
            leader.Incarnation, static (_, f) => new PeerBreaker(f.Clock, f.Random, f.Memory.Options.WaitingBytesMax / 2) { Latch = f.Latch }, this);
        int sentBytes = append.Request.Batch.Length + (append.Reference is null ? 0 : SliceReference.Bytes);
        TopicId topic = append.Request.Partition.Topic;
        return breaker.TryPass(bytes)
            ? WatchAsync(peers.AppendAsync(leader, append with { Epoch = lead.Epoch }), breaker, topic, leader, bytes, sentBytes)
            : NotSent($"{leader.Describe()} does not answer. Retry.");
    }

    /// <summary>Sends a request to the process that leads a partition. If the partition has moved, finds its new leader and asks once more.</summary>
    /// <exception cref="BrokerException">The leader refused the request, or the partition has no leader.</exception>
    public async Task<T> AskLeaderAsync<T>(TopicPartition partition, Func<IPeerCalls, ClusterNode, Task<T>> ask)
    {
        for (bool isAgain = false; ; isAgain = true)
        {
            if (cluster.View.LeaderOf(partition).Node is { } leader)
            {
                try
                {
                    return await ask(peers, leader);
                }
                catch (BrokerException e) when (e.Code is BrokerErrorCode.NotLeader or BrokerErrorCode.Fenced && !isAgain)
                {
                    // Look for the new leader.
                }
            }
            else if (isAgain)
            {
                throw new BrokerException(BrokerErrorCode.NotLeader, "No server leads this partition now. Retry.") { Partition = partition };
            }
            await FindLeadersAsync();
        }
    }

    /// <summary>The process that leads a partition. Null if none does.</summary>
    public ClusterNode? FindLeader(TopicPartition partition) => cluster.View.LeaderOf(partition).Node;

    /// <summary>See <see cref="IPeerCalls.AskGroupAsync"/>.</summary>
    public async Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct)
    {
        return await peers.AskGroupAsync(coordinator, call, ct);
    }

    /// <summary>Reads the current leaders of all partitions from the metadata.</summary>
    public Task FindLeadersAsync() => cluster.TryReadAsync();

    /// <summary>See <see cref="PeerBreaker.IsOpen"/>.</summary>
    public bool IsBreakerOpen(ClusterNode agent) => _breakers.TryGetValue(agent.Incarnation, out PeerBreaker? breaker) && breaker.IsOpen;

    /// <summary>Forgets deleted topics and processes that have ended.</summary>
    public void DropUnused()
    {
        foreach (TopicPartition gone in _lanes.Keys.Where(p => !catalog.Contains(p)))
        {
            _lanes.TryRemove(gone, out _);
        }
        foreach (Guid gone in _breakers.Keys.Where(i => cluster.View.Find(i) is null))
        {
            _breakers.TryRemove(gone, out _);
        }
    }

    private async Task<PeerAnswer> WatchAsync(Task<PeerAnswer> call, PeerBreaker breaker, TopicId topic, ClusterNode leader, int bytes, int sentBytes)
    {
        PeerAnswer answer = await call;
        if (answer.Arrival != PeerArrival.NotSent)
        {
            zones.Forwarded(topic, leader.Session.Zone, sentBytes);
        }
        if (answer.Arrival == PeerArrival.Answered)
        {
            breaker.Succeeded(bytes);
        }
        else
        {
            breaker.Failed(bytes);
        }
        return answer;
    }

    private static Task<PeerAnswer> NotSent(string message) =>
        Task.FromResult(new PeerAnswer(PeerArrival.NotSent, AppendResult.Refused(BrokerErrorCode.NotLeader, message)));
}
