using StreamHouse.Broker;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Regions;

/// <summary>A link to another simulated region. It does the work of the Kafka client and of the Kafka front end.</summary>
internal sealed class SimRemoteLog(SimNetwork network, SimProcess process, SimRegion source) : IRemoteLog
{
    public string Address => source.Name;

    public Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct) => Any().DescribeAsync(topics!, ct);

    public Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct) => Task.FromResult<IRemoteBroker>(Connect(broker));

    public async Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct)
    {
        RemoteCluster cluster = await DescribeAsync([.. partitions.Select(p => p.Topic).Distinct()], ct);
        long[] ends = new long[partitions.Count];
        foreach (IGrouping<int, int> led in Enumerable.Range(0, partitions.Count).GroupBy(i => LeaderOf(partitions[i])))
        {
            IReadOnlyList<RemoteOffset> found =
                await Connect(led.Key).FindOffsetsAsync([.. led.Select(i => new RemoteRead(partitions[i], default, -1, 0))], isEarliest: false, ct);
            foreach ((int index, RemoteOffset end) in led.Zip(found))
            {
                ends[index] = end.Problem is { } problem ? throw new LinkException(problem) : end.Offset;
            }
        }
        return ends;

        int LeaderOf(RemotePartition partition) =>
            cluster.Topics.First(t => t.Name == partition.Topic).Leaders is var leaders && partition.Partition < leaders.Count
                ? leaders[partition.Partition].Broker
                : -1;
    }

    public Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(IReadOnlyList<string> topics, CancellationToken ct) =>
        Any().CallAsync<IReadOnlyList<RemoteSettings>>(
            async b =>
            {
                List<RemoteSettings> all = [];
                foreach (string topic in topics)
                {
                    all.Add(b.Topics.Find(topic) is { } found
                        ? new(found.Config.Effective().Concat(await b.Mirrors.ReadFactsAsync(found, isForLink: true, default)).ToDictionary())
                        : new(null, $"There is no topic '{topic}'."));
                }
                return all;
            },
            ct);

    public Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct) => Any().CallAsync(
        async b => await b.TopicAdmin.ChangeConfigAsync(
            Require(b, topic).Id, [new TopicConfigChange(name, value is null ? TopicConfigOperation.Reset : TopicConfigOperation.Set, value ?? "")],
            default),
        ct);

    public Task<IReadOnlyList<RemoteGroup>?> ListGroupsAsync(CancellationToken ct) => Any().CallAsync<IReadOnlyList<RemoteGroup>?>(
        async b =>
        [
            .. (await b.Engine.Parts.GroupStore.ListGroupsAsync(default)).Select(g => new RemoteGroup(g.Group)),
            .. (source.HasQueues ? await b.Queues.ListAsync(null, null, default) : []).Select(q => new RemoteGroup(q.Group, IsShared: true)),
        ],
        ct);

    public Task<IReadOnlyList<RemoteCommit>?> ReadQueueStartsAsync(string group, CancellationToken ct) =>
        Any().CallAsync<IReadOnlyList<RemoteCommit>?>(
            async b =>
            [
                .. (await b.Queues.ListAsync(group, null, default))
                    .SelectMany(q => q.Partitions.Select(p => new RemoteCommit(new(q.Topic.Name, p.Partition), p.StartOffset, null))),
            ],
            ct);

    public Task<IReadOnlyDictionary<string, string>?> ReadGroupSettingsAsync(string group, CancellationToken ct) =>
        Any().CallAsync<IReadOnlyDictionary<string, string>?>(
            async b =>
            {
                await b.Cluster.ReadAsync(isFresh: true);
                return b.Cluster.Settings.Groups.RowsOf(group).Add(LinkFacts.DeadRecords, await b.Queues.DescribeDeadAsync(group, _ => true, ct));
            },
            ct);

    public Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition>? partitions, CancellationToken ct) =>
        Any().CallAsync<IReadOnlyList<RemoteCommit>>(
            async b =>
            [
                .. (await b.Engine.Parts.GroupStore.FetchOffsetsAsync(group, default))
                    .Select(o => new RemoteCommit(
                        new RemotePartition(b.Topics.Find(o.Partition.Topic)?.Name ?? "", o.Partition.Partition), o.Offset, o.Metadata))
                    .Where(c => partitions?.Contains(c.Partition) ?? c.Partition.Topic.Length > 0),
            ],
            ct);

    public Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct) => Any().CallAsync(
        async b => await b.Engine.Parts.GroupStore.CommitOffsetsAsync(
            group,
            [
                .. commits.Select(c => new GroupOffset(
                    new TopicPartition(Require(b, c.Partition.Topic).Id, c.Partition.Partition), c.Offset, -1, c.Metadata,
                    process.Clock.GetUtcNow())),
            ],
            default),
        ct);

    public Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<SourceAcl>?>(null);

    /// <summary>Finds a topic as a server knows it.</summary>
    public static TopicDescription Require(LocalBroker broker, string topic) =>
        broker.Topics.Find(topic) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic '{topic}'.");

    private SimRemoteBroker Any() => Connect(process.Random.Next(Math.Max(1, source.World.Nodes.Count)));

    private SimRemoteBroker Connect(int broker) => broker >= 0 && broker < source.World.Nodes.Count
        ? new SimRemoteBroker(new SimConnection(network, process, source.World.Nodes[broker]), source.World)
        : throw new LinkException("The source has no such broker.");
}
