using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Balancing;

/// <summary>A view and its reports, without servers. Agent <c>nN</c> has the holder N. Each partition is in a topic of its own.</summary>
internal sealed class PaperFleet(int agents)
{
    private readonly List<TopicDescription> _topics = [];
    private readonly List<int> _rates = [];

    public List<ClusterNode> Nodes { get; } =
    [
        .. Enumerable.Range(1, agents).Select(n => new ClusterNode(
            new(IdOf(n), $"n{n}", new Dictionary<string, string>()) { Holder = n }, n, false, false, SessionReport.None)),
    ];

    public List<Lease> Rows { get; } = [];

    public List<StoredStep> History { get; } = [];

    public string Balance { get; set; } = "load";

    public ClusterView View => ClusterView.Unknown.Apply(new(1, false)
    {
        Nodes = [.. Nodes], Topics = _topics, Leases = Rows, Settings = new Dictionary<string, string> { ["balance"] = Balance },
        Holders = [.. Nodes.Select(n => new ReplicaHolder(n.NodeId, n.AgentId, n.NodeId, n.Session.Zone, ""))],
    });

    public static Guid IdOf(int number) => new(number, 0, 0, new byte[8]);

    /// <summary>Adds object partitions with loads in KiB/s.</summary>
    public PaperFleet Lead(int agent, params int[] rates)
    {
        Array.ForEach(rates, rate => Add(agent, rate, replicas: null));
        return this;
    }

    /// <summary>Adds quorum partitions, which the first holder leads.</summary>
    public PaperFleet Replicate(int[] holders, params int[] rates)
    {
        Array.ForEach(rates, rate => Add(holders[0], rate, ReplicaSet.Found(holders)));
        return this;
    }

    public List<ReportedLoad> Report() => Nodes.ConvertAll(node =>
    {
        List<MeasuredPartition> led =
            [.. Rows.Index().Where(r => r.Item.Holder == node.Incarnation).Select(r => new MeasuredPartition(r.Item.Partition, _rates[r.Index]))];
        long followed = Rows.Index().Where(r => r.Item.Holder != node.Incarnation && r.Item.Replicas?.Find(node.NodeId) is not null)
            .Sum(r => _rates[r.Index]);
        MeasuredLoad load = new(
            TimeSpan.FromSeconds(30), Layout.Of(View), led.Sum(p => p.BytesPerSecond), followed, led.FindAll(p => p.BytesPerSecond > 0));
        return new ReportedLoad(node.Incarnation, node.AgentId, load, default, TimeSpan.Zero);
    });

    public LoadPicture Picture(List<ReportedLoad>? reports = null) => new(View, reports ?? Report(), History, new BalanceOptions());

    public ReliefPlan Plan()
    {
        LoadPicture picture = Picture();
        ReliefPlan plan = new(picture);
        picture.Overloaded.ForEach(plan.Relieve);
        return plan;
    }

    private void Add(int leader, int rate, ReplicaSet? replicas)
    {
        TopicId id = new(IdOf(1000 + Rows.Count));
        _topics.Add(new(id, $"t{Rows.Count}", 1, replicas is null ? Durability.Object : Durability.Quorum, TopicConfig.Default, default));
        _rates.Add(rate << 10);
        Rows.Add(new Lease(new(id, 0), Rows.Count, 1, IdOf(leader), null, 0, 0, false) { Replicas = replicas });
    }
}
