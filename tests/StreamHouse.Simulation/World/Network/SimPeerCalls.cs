using System.Runtime.CompilerServices;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Network;

/// <summary>Calls from one process to the others over the simulated network.</summary>
internal sealed class SimPeerCalls(SimWorld world, SimProcess process) : IPeerCalls, IRelayedCalls
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WitnessTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ReplicasTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TailsTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan GroupTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, SimConnection> _connections = [];
    private readonly ConditionalWeakTable<object, SimPeerCalls> _groupCalls = [];
    private readonly Guid _sender = process.Random.NextGuid();
    private Detours? _detours;

    public void Follow(Detours detours) => _detours = world.HasRelays ? detours : null;

    public async Task<string?> ProbeAsync(ClusterNode server, ClusterNode? relay)
    {
        try
        {
            await CallAsync(server, relay, static _ => Task.FromResult(true), WitnessTimeout, "probes");
            return null;
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            return e.Message;
        }
    }

    public Task<PeerAnswer> AppendAsync(ClusterNode leader, in PeerAppend append)
    {
        PeerAppend sent = append;
        byte[] batch = append.Request.Batch.Span.ToArray();
        return AnswerAsync(() => ConnectTo(leader).CallAsync(broker => AppendAsync(broker, sent, batch), Timeout));
    }

    public async Task<IReadOnlyList<PartitionNews>?> AwaitNewsAsync(ClusterNode leader, IReadOnlyList<KnownEnd> known, TimeSpan wait)
    {
        try
        {
            return await ConnectTo(leader, "news").CallAsync(broker => broker.Peer.AwaitNewsAsync(known, wait, CancellationToken.None), wait + Timeout);
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            return null;
        }
    }

    public Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct)
    {
        if (!_groupCalls.TryAdd(call, this))
        {
            world.Kernel.Fail(new InvariantException($"{process.Name} sent the request of a group a second time: {call}"));
        }
        return AskAsync(coordinator, broker => call.RunAsync(broker.Groups, ct), GroupTimeout);
    }

    public async Task<QueueAnswer> AskQueueAsync(ClusterNode leader, QueueCall call, CancellationToken ct)
    {
        Task<QueueAnswer> answer = AskAsync(leader, AnswerAsync, GroupTimeout, "queues");
        return await Cancellable.WaitAsync(answer, ct);

        async Task<QueueAnswer> AnswerAsync(LocalBroker broker)
        {
            using QueueAnswer pooled = await broker.Peer.AnswerQueueAsync(call, ct);
            return pooled with { Taken = [.. pooled.Taken.Select(taken => taken with { Batches = taken.Batches.ToArray(), Rented = null })] };
        }
    }

    public Task<SplitAnswer> AskSplitAsync(ClusterNode server, SplitCall call) =>
        AskAsync(server, broker => Task.FromResult(broker.Peer.AnswerSplit(call)), TimeSpan.FromSeconds(2));

    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(ClusterNode leader, TopicPartition partition, CancellationToken ct) =>
        AskAsync(leader, broker => broker.Partitions.ListProducersAsync(partition, ct));

    public Task WriteMarkerAsync(ClusterNode leader, TopicPartition partition, TransactionMarker marker, CancellationToken ct) =>
        AskAsync(leader, async broker =>
        {
            await broker.Peer.WriteMarkerAsync(partition, marker, CancellationToken.None);
            return true;
        });

    public Task<int> ClaimAsync(ClusterNode coordinator, PartitionClaim claim, CancellationToken ct) =>
        AskAsync(coordinator, broker => broker.Peer.ClaimAsync(claim, CancellationToken.None), TimeSpan.FromSeconds(2));

    public Task<long> DeleteRecordsAsync(ClusterNode leader, TopicPartition partition, long offset, CancellationToken ct) =>
        AskAsync(leader, broker => broker.Partitions.DeleteRecordsAsync(partition, offset, ct));

    public async Task RefreshTopicsAsync(ClusterNode server)
    {
        try
        {
            await AskAsync(server, static broker => broker.Cluster.ReadAsync(isFresh: true), TimeSpan.FromSeconds(1));
        }
        catch (BrokerException)
        {
            // The process finds the change with its next poll.
        }
    }

    public async Task<WitnessAnswer?> AskWitnessAsync(ClusterNode witness, WitnessQuestion question)
    {
        try
        {
            return await ConnectTo(witness, "witness")
                .CallAsync(broker => broker.Peer.TestifyAsync(question, CancellationToken.None), WitnessTimeout);
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            return null;
        }
    }

    public async Task<byte[]?> AskReplicasAsync(ClusterNode node, byte[] question, CancellationToken ct)
    {
        try
        {
            return await ConnectTo(node, "replicas").CallAsync(broker => broker.Peer.AnswerForReplicasAsync(question), ReplicasTimeout);
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            return null;
        }
    }

    public Task<IReadOnlyList<TailAnswer>> ReadTailsAsync(ClusterNode leader, TailRequest request, CancellationToken ct) =>
        AskAsync(leader, broker => broker.Peer.Tails.ReadAsync(request, CancellationToken.None), TailsTimeout);

    public Task<OffsetAnswer> FindOffsetAsync(ClusterNode leader, OffsetQuestion question, CancellationToken ct) =>
        AskAsync(leader, broker => broker.Peer.Tails.FindAsync(question, CancellationToken.None), TailsTimeout);

    public void Forget(Func<Guid, bool> hasLeft)
    {
        // Simulated connections end with their processes.
    }

    private async Task<T> AskAsync<T>(ClusterNode leader, Func<LocalBroker, Task<T>> ask, TimeSpan? timeout = null, string use = "questions")
    {
        try
        {
            return await CallAsync(leader, _detours?.FindRelay(leader), ask, timeout ?? Timeout, use);
        }
        catch (SimNetworkException e)
        {
            _detours?.NoteSilence(leader.Incarnation);
            throw new BrokerException(BrokerErrorCode.TimedOut, e.Message);
        }
    }

    private Task<T> CallAsync<T>(ClusterNode server, ClusterNode? relay, Func<LocalBroker, Task<T>> ask, TimeSpan timeout, string use)
    {
        if (relay is null)
        {
            return ConnectTo(server, use).CallAsync(ask, timeout);
        }
        SimConnection first = ConnectTo(relay, use);
        return first.CallAsync(_ => new SimPeerCalls(world, first.Node.Process).AskAsync(server, ask, timeout), timeout);
    }

    private static async Task<PeerAnswer> AnswerAsync(Func<Task<AppendResult>> call)
    {
        try
        {
            return new PeerAnswer(PeerArrival.Answered, await call());
        }
        catch (SimNetworkException e)
        {
            return new PeerAnswer(PeerArrival.Unknown, AppendResult.Refused(BrokerErrorCode.TimedOut, e.Message));
        }
        catch (BrokerException e)
        {
            return new PeerAnswer(PeerArrival.NotSent, AppendResult.Refused(BrokerErrorCode.NotLeader, e.Message));
        }
    }

    private Task<AppendResult> AppendAsync(LocalBroker broker, in PeerAppend append, byte[] batch)
    {
        SharedBuffer buffer = broker.Buffers.Rent(batch.Length);
        try
        {
            batch.CopyTo(buffer.Span);
            AppendRequest request = append.Request with { Batch = new BufferSlice(buffer, 0, batch.Length) };
            return broker.Peer.Append(_sender, append with { Request = request });
        }
        finally
        {
            buffer.Release();
        }
    }

    private SimConnection ConnectTo(ClusterNode leader, string use = "appends")
    {
        string key = $"{leader.Incarnation} {use}";
        if (!_connections.TryGetValue(key, out SimConnection? connection) || !connection.IsOpen)
        {
            connection = _connections[key] = new SimConnection(
                world.Network, process, world.Nodes.FirstOrDefault(n => n.Name == leader.AgentId) ?? throw new SimNetworkException($"{leader.AgentId} has no address."));
        }
        return connection;
    }
}
