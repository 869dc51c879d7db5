using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Records;
using StreamHouse.Replication.Holding;
using StreamHouse.Replication.Nodes;
using StreamHouse.Services.Listening;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Threads;

namespace StreamHouse.Hosting.Clusters;

/// <summary>The engine's part of a <see cref="Rehearsal"/>: a peer dies, and a new writer inherits a batch and acknowledges the next.</summary>
internal static class EngineRehearsal
{
    private const string Name = "rehearsal";
    private const int SmallBytes = 4096;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns the result of the second writer's append.</summary>
    /// <param name="node">Its stores are in memory.</param>
    /// <param name="raft">Ports without a network.</param>
    /// <param name="ct">Cancels the rehearsal.</param>
    public static async Task<AppendResult> RunAsync(ReplicatedNode node, IHostPorts raft, CancellationToken ct)
    {
        using BrokerMetrics metrics = new(Name);
        HolderOptions holder = new($"{Name}.invalid:1", "memory") { Pool = new(SlabBytes: SmallBytes) };
        BrokerPorts ports = new(
            node.Metadata.Store, node.Objects, new NoLogDevice(), TimeProvider.System, new SystemRandomSource(), metrics, NullLoggerFactory.Instance)
        {
            Replicas = new RaftReplicaHost(holder, new(raft, RehearsalFolder.OpenEmptyLog, static () => long.MaxValue, NullLoggerFactory.Instance)),
            ClusterSize = node.MeasureCluster,
            Peers = new LinkWatch(LinkTrust.Everybody),
            FreeMemory = MemoryPages.Release,
        };
        BrokerOptions small = new() { NodeLog = new() { FrameBytesMax = SmallBytes } };
        LocalBroker broker = await LocalBroker.StartSharedAsync(ports, small, new() { AgentId = Name, ScanInterval = 2 * PollInterval }, ct);
        try
        {
            await broker.JoinAsync(new Dictionary<string, string>(), ct);
            await LosePeerAsync(broker, ports.Metadata, ct);
            return await ChangeWriterAsync(broker, ports.Metadata, ct);
        }
        finally
        {
            await broker.StopAsync(new CancellationToken(canceled: true));
        }
    }

    private static async Task<AppendResult> ChangeWriterAsync(LocalBroker broker, IMetadataStore metadata, CancellationToken ct)
    {
        CreatedTopic created = await broker.TopicAdmin.CreateAsync(Name, 1, Durability.Quorum, TopicConfig.Default, new(Factor: 1), dryRun: false, ct);
        TopicPartition partition = new(created.Topic.Id, 0);
        await AppendAsync(broker, partition, ct);
        Lease first = (await metadata.ReadLeasesAsync([partition], ct))[0];
        await metadata.ReleaseLeasesAsync(broker.Server.Incarnation, [new(partition, first.Epoch)], successor: null, TimeSpan.Zero, ct);
        await WaitAsync(() => broker.Cluster.View!.LeaderOf(partition) is { Node: not null } leader && leader.Epoch > first.Epoch, ct);
        return await AppendAsync(broker, partition, ct);
    }

    /// <summary>Repeats the append until a writer is open.</summary>
    private static async Task<AppendResult> AppendAsync(LocalBroker broker, TopicPartition partition, CancellationToken ct)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(broker.Clock.GetUtcNow().ToUnixTimeMilliseconds(), OptionalBytes.Null, "rehearsal"u8);
        Memory<byte> batch = builder.Build(RecordBatchOptions.Default);
        while (true)
        {
            SharedBuffer buffer = broker.Buffers.Rent(batch.Length);
            batch.CopyTo(buffer.Memory);
            Task<AppendResult> append = broker.Partitions.Append(new AppendRequest(partition, new BufferSlice(buffer, 0, batch.Length), Acks.All));
            buffer.Release();

            // The front ends wait in this way.
            CurrentWork.AcknowledgeAfter(append, static () => { });
            if (await append.WaitAsync(ct) is { Error: BrokerErrorCode.None } result)
            {
                return result;
            }
            await Task.Delay(PollInterval, ct);
        }
    }

    // The peer is only a session, and a port of this process that closes.
    private static async Task LosePeerAsync(LocalBroker broker, IMetadataStore metadata, CancellationToken ct)
    {
        using (LinkPort port = new(LinkTrust.Everybody))
        {
            TaskCompletionSource watched = new(TaskCreationOptions.RunContinuationsAsynchronously);
            port.Services[LinkService.Watch] = async (link, greeting) =>
            {
                await link.AnswerAsync(LinkFault.None);
                watched.TrySetResult();
                await link.ReadAnswerAsync();
            };
            Dictionary<string, string> endpoints = new() { [BoundListener.Peers] = $"https://{port.Start(new(IPAddress.Loopback, 0))}" };
            await metadata.RegisterSessionAsync(new(Guid.NewGuid(), "peer", endpoints) { Capacity = 0 }, TimeSpan.FromMinutes(1), ct);
            await watched.Task.WaitAsync(ct);
        }
        await WaitAsync(() => broker.Cluster.View!.Nodes.Count == 1, ct);
    }

    private static async Task WaitAsync(Func<bool> isDone, CancellationToken ct)
    {
        while (!isDone())
        {
            await Task.Delay(PollInterval, ct);
        }
    }
}
