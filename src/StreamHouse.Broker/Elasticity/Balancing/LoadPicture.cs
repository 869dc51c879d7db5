using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>The agents of a view with their reports. Says who is overloaded, and whether the reports allow a plan. For one plan.</summary>
internal sealed class LoadPicture
{
    /// <summary>An agent is overloaded above this multiple of the mean.</summary>
    private const double OverloadFactor = 1.2;

    private readonly BalanceOptions _options;
    private readonly ClusterNode? _silent;

    public LoadPicture(ClusterView view, IReadOnlyList<ReportedLoad> reports, IReadOnlyList<StoredStep> history, BalanceOptions options)
    {
        (View, _options) = (view, options);
        Dictionary<Guid, MeasuredLoad> loads = reports.Where(IsFresh).ToDictionary(r => r.Incarnation, r => r.Load);
        List<ClusterNode> agents = [.. view.Nodes.Where(n => n is { Session.Capacity: > 0, IsDraining: false } && !Assignment.IsCutOff(view, n))];
        _silent = agents.Find(n => !loads.ContainsKey(n.Incarnation));
        Sites = _silent is null ? agents.ConvertAll(n => new Site(n, loads[n.Incarnation])) : [];
        Mean = Sites.Count == 0 ? 0 : Sites.Sum(s => s.Load) / Sites.Sum(s => s.Node.Session.Capacity);
        Overloaded = [.. Sites.Where(IsOverloaded).OrderByDescending(s => s.Level)];
        Staying =
        [
            .. history.Where(s => s.Step.Action != Client.BalanceStepKind.SplitTopic && s.Age.Duration() < options.StayFor)
                .Select(s => s.Step.Partition),
        ];
    }

    public ClusterView View { get; }

    /// <summary>The agents that can take partitions. Empty unless all of them have reported.</summary>
    public List<Site> Sites { get; }

    /// <summary>The mean <see cref="Site.Level"/>.</summary>
    public double Mean { get; }

    /// <summary>The overloaded agents by their reports, the most loaded first.</summary>
    public List<Site> Overloaded { get; }

    /// <summary>The partitions that the balancer has moved lately.</summary>
    public HashSet<TopicPartition> Staying { get; }

    /// <summary>Whether a report still describes its agent. A slow renewal or a missed report does not end that.</summary>
    public static bool IsFresh(ReportedLoad report) => report.Age.Duration() <= (report.Load.Window * 3) + TimeSpan.FromSeconds(2);

    /// <summary>Says why no agent needs relief. Null if one does.</summary>
    public string? ExplainRest() =>
        _silent is not null ? $"The balancer waits for a report of '{_silent.AgentId}'. Agents report once in Balance:ReportInterval."
        : Sites.Count < 2 ? "Partitions cannot move, because there are fewer than two agents that can take them."
        : Overloaded.Count > 0 ? null
        : Sites.TrueForAll(s => s.Level <= Mean * OverloadFactor) ? "The load is even: no agent is 20 % above the mean."
        : $"No agent needs relief: those above the mean take less than Balance:IdleBytesPerSecond, {Wording.Rate(_options.IdleBytesPerSecond)}.";

    /// <summary>Says why the reports allow no plan yet. Null if they do.</summary>
    public string? ExplainWait()
    {
        // A move that waits for a stopped server can wait for days.
        int movingReplicas = View.Leases.Count(
            row => row.Replicas is { Step: not MoveStep.None } set && set.Wanted.All(key => View.FindServerOf(key.Holder) is not null));
        return movingReplicas > 0 ? $"Moves of replicas come first, and {movingReplicas} are running."
            : !AreReportsCurrent() ? "Partitions or agents have changed places. The balancer waits until all agents have measured a whole interval."
            : null;
    }

    private bool IsOverloaded(Site site) => site.Level > Mean * OverloadFactor && site.Load >= _options.IdleBytesPerSecond;

    private bool AreReportsCurrent()
    {
        long layout = Layout.Of(View);
        if (Sites.Exists(site => site.Report.Layout != layout || !site.Report.Busiest.All(p => IsLedBy(p.Partition, site))))
        {
            return false;
        }
        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(View);
        return Staying.All(p => !assigned.TryGetValue(p, out ClusterNode? next) || View.FindLease(p)?.Holder == next.Incarnation);
    }

    private bool IsLedBy(TopicPartition partition, Site site) => View.FindLease(partition) is { } row && row.Holder == site.Node.Incarnation;
}
