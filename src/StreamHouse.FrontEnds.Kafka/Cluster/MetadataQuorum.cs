using StreamHouse.Contracts.Cluster;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using Response = StreamHouse.Kafka.Messages.DescribeQuorumResponse;

namespace StreamHouse.FrontEnds.Kafka.Cluster;

/// <summary>The Raft group of a cluster's metadata, with the broker ids of its nodes. It omits the nodes of other agent groups.</summary>
/// <param name="report">The nodes.</param>
/// <param name="view">Knows their broker ids and addresses.</param>
/// <param name="nowMs">The time of the report, in ms since 1970.</param>
internal sealed class MetadataQuorum(NodesReport report, IClusterView view, long nowMs)
{
    // A stopped node has no session, but it is still a holder.
    private readonly Dictionary<string, (int Id, IReadOnlyDictionary<string, string> Endpoints)> _brokers =
        view.Nodes.Select(n => (n.AgentId, n.NodeId, n.Session.Endpoints)).Concat(view.Holders.Select(h => (h.AgentId, h.NodeId, h.Endpoints)))
            .DistinctBy(b => b.AgentId).ToDictionary(b => b.AgentId, b => (b.NodeId, b.Endpoints));

    /// <summary>Describes the log. An entry's offset is its index minus one, so the last index is the end offset.</summary>
    public Response.Partition Describe()
    {
        long[] ends = [.. report.Nodes.Where(n => n.Seat == NodeSeat.Voter).Select(EndOf).OrderDescending()];
        return new Response.Partition
        {
            ErrorCode = report.Leader is null ? KafkaErrorCode.NotLeaderOrFollower : KafkaErrorCode.None,
            ErrorMessage = report.Leader is null ? "This server reaches no leader of the metadata. See 'streamctl node list'." : null,
            LeaderId = report.Leader is { } name && _brokers.TryGetValue(name, out (int Id, IReadOnlyDictionary<string, string>) leader)
                ? leader.Id : -1,
            LeaderEpoch = (int)report.Term,
            HighWatermark = ends.Length == 0 ? -1 : ends[ends.Length / 2],
            CurrentVoters = [.. With(NodeSeat.Voter).Select(n => new Response.Voter
            {
                ReplicaId = IdOf(n), LogEndOffset = EndOf(n), LastFetchTimestamp = HeardAt(n), LastCaughtUpTimestamp = CaughtUpAt(n),
            })],
            Observers = [.. With(NodeSeat.Learner).Select(n => new Response.Observer
            {
                ReplicaId = IdOf(n), LogEndOffset = EndOf(n), LastFetchTimestamp = HeardAt(n), LastCaughtUpTimestamp = CaughtUpAt(n),
            })],
        };
    }

    /// <summary>Lists the voters that have a listener.</summary>
    public IEnumerable<KafkaBroker> VotersAt(string listener) =>
        With(NodeSeat.Voter).Select(n => KafkaBroker.Find(IdOf(n), _brokers[n.Name].Endpoints, listener)).OfType<KafkaBroker>();

    // An emptied folder and the one that it replaces have the same name, and can both have a seat for a moment.
    private IEnumerable<NodeReport> With(NodeSeat seat) =>
        report.Nodes.Where(n => n.Seat == seat && _brokers.ContainsKey(n.Name)).Reverse().DistinctBy(n => n.Name).OrderBy(IdOf);

    private int IdOf(NodeReport node) => _brokers[node.Name].Id;

    private long EndOf(NodeReport node) => report.LastIndex == 0 ? -1 : report.LastIndex - node.EntriesBehind;

    private long HeardAt(NodeReport node) => node.IsLive ? nowMs : -1;

    private long CaughtUpAt(NodeReport node) => node.EntriesBehind == 0 ? HeardAt(node) : -1;
}
