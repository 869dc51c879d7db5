using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using ClusterEvent = StreamHouse.Contracts.Cluster.ClusterEvent;
using PartitionAssignment = StreamHouse.Contracts.Cluster.PartitionAssignment;
using TimelineEvent = StreamHouse.Contracts.Cluster.TimelineEvent;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Requests;

/// <summary>Serves requests of operators in a unified server: a cluster of one agent, which leads all partitions.</summary>
internal sealed class LoneServer(Leadership leadership, TopicCatalog topics, LedPartitions led, StorageHealth health, TimeProvider clock)
    : IClusterAdmin
{
    public const string AgentId = ClusterNode.UnifiedId;

    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    private readonly DateTimeOffset _startedAt = clock.GetUtcNow();
    private ClusterWatch? _watch;

    private ClusterNode Node => new(
        new Session(leadership.Incarnation, AgentId, new Dictionary<string, string>()) { IsAlone = true }, NodeId: 1, IsDraining: false,
        HasExpired: false, SessionReport.None);

    private IEnumerable<PartitionAssignment> Assignments => topics.All.SelectMany(t => Enumerable.Range(0, t.Partitions).Select(p => Describe(t, p)));

    public Task<ClusterReport> DescribeAsync(CancellationToken ct)
    {
        ILookup<bool, PartitionAssignment> online = Assignments.OrderBy(a => a.Partition).ToLookup(a => a.State == AssignmentState.Active);
        AgentReport agent = new(Node, AgentState.Running, [.. online[true].Select(a => a.Partition)], GroupShards: 1)
        {
            Fault = health.Metadata.RecentError ?? health.Objects.RecentError,
        };
        return Task.FromResult(new ClusterReport(
            [agent], online.Sum(p => p.Count()), [.. online[false].Select(a => new LeaderlessPartition(a.Partition, a.Reason!))]));
    }

    public ClusterSummary Summarize()
    {
        (long version, int partitions) = (topics.Version, topics.PartitionCount);
        int open = led.Visible.Count(p => p.IsOpen);

        // A topic that was created or deleted between the two counts is not offline.
        open = version == topics.Version ? Math.Min(open, partitions) : partitions;
        AgentSummary agent = new(Node, AgentState.Running, open, GroupShards: 1);
        return new ClusterSummary(version + partitions - open, [agent], topics.Count, partitions, partitions - open, Moving: 0);
    }

    public Timeline ReadTimeline() => new(_startedAt, [new TimelineEvent(_startedAt, TimelineKind.Joined, AgentId)]);

    public Task<AssignmentPage> ListAssignmentsAsync(AssignmentQuery query, CancellationToken ct) =>
        Task.FromResult(query.Apply(Assignments, [Node]));

    public IAsyncEnumerable<IReadOnlyList<ClusterEvent>> WatchAsync(CancellationToken ct) => LazyInitializer
        .EnsureInitialized(ref _watch, () => new ClusterWatch(() => DescribeAsync(CancellationToken.None), WatchInterval, clock)).WatchAsync(ct);

    public Task SetDrainingAsync(string agentId, bool draining, CancellationToken ct) => throw Refuse();

    public Task MoveAsync(TopicPartition partition, string? agentId, CancellationToken ct) => throw Refuse();

    public Task<IReadOnlyList<PartitionMove>> RebalanceAsync(bool dryRun, CancellationToken ct) => Task.FromResult<IReadOnlyList<PartitionMove>>([]);

    private PartitionAssignment Describe(TopicDescription topic, int number)
    {
        PartitionStatus status = led.Describe(new TopicPartition(topic.Id, number));
        Client.TopicPartition name = new(topic.Name, number);
        DateTimeOffset ledSince = topic.CreatedAt > _startedAt ? topic.CreatedAt : _startedAt;
        return status.Online
            ? new PartitionAssignment(name, AssignmentState.Active, AgentId, status.LeaderEpoch, ledSince, MayBeOlder: false)
            : new PartitionAssignment(name, AssignmentState.Offline, null, status.LeaderEpoch, clock.GetUtcNow(), MayBeOlder: true)
            {
                Reason = "The partition is offline, because its storage failed. Restart the server.",
            };
    }

    private static BrokerException Refuse() => new(
        BrokerErrorCode.InvalidRequest, "This server runs alone, so its partitions cannot move. See the guide to fleets for several servers.");
}
