using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Chooses the holders of replicas. The result depends only on a view and on this instance's earlier choices.</summary>
/// <remarks>
/// Servers that run and do not drain come first, then unused zones, then partners, then the lowest load. Partners are holders that share a group.
/// Each holder has about eight, which bounds its connections and the tails that it follows.
/// </remarks>
internal sealed class Placement
{
    private const int PartnersWanted = 8;

    private readonly Dictionary<int, Site> _sites = [];
    private readonly List<Site> _active = [];

    public Placement(ClusterView view)
        : this(view, view.Leases.Select(l => l.Replicas).OfType<ReplicaSet>().Select(replicas => (replicas, 1)))
    {
    }

    /// <param name="view">The cluster.</param>
    /// <param name="placed">Its partitions, as <see cref="ReplicaTally"/> counts them.</param>
    public Placement(ClusterView view, IEnumerable<(ReplicaSet Replicas, int Partitions)> placed)
    {
        foreach (ReplicaHolder holder in view.Holders.Where(h => h.State == HolderState.Active))
        {
            _active.Add(_sites[holder.Id] = new Site(holder, view.FindServerOf(holder.Id) is { IsDraining: false }));
        }
        foreach ((ReplicaSet replicas, int partitions) in placed)
        {
            Count(replicas, partitions);
        }
    }

    /// <summary>Counts a partition that this instance has not placed.</summary>
    public void Count(ReplicaSet replicas) => Count(replicas, 1);

    private void Count(ReplicaSet replicas, int partitions)
    {
        List<int> counted = [];
        replicas.WantedHolders().ForEach(holder => Add(counted, holder, partitions));
        _sites.GetValueOrDefault(replicas.Preferred)?.Leads += partitions;
    }

    /// <summary>Spreads the next partitions among themselves first.</summary>
    public void BeginTopic() => _active.ForEach(static site => (site.Leads, site.NewLeads) = (site.Leads + site.NewLeads, 0));

    public int LoadOf(int holder) => _sites.GetValueOrDefault(holder)?.Load ?? 0;

    /// <summary>Chooses the holders of a new partition. The first one leads. There must be enough active holders.</summary>
    public List<int> Place(int factor)
    {
        Site first = _active.MinBy(s => (!s.Runs, s.NewLeads, s.Leads, s.Load))!;
        first.NewLeads++;
        List<int> holders = [];
        Add(holders, first.Holder.Id);
        return Resize(holders, factor);
    }

    /// <summary>Adds holders while there are any, or drops those that matter least.</summary>
    public List<int> Resize(List<int> holders, int factor)
    {
        while (holders.Count < factor && Choose(holders, agent: null) is { } next)
        {
            Add(holders, next.Holder.Id);
        }
        while (holders.Count > factor)
        {
            Drop(holders, holders.MaxBy(h => _sites.GetValueOrDefault(h) is { Runs: true } site
                ? (h == holders[0] ? 0 : CostOf(site, SitesOf(holders)).SharedZones, site.Load)
                : (int.MaxValue, 0)));
        }
        return holders;
    }

    /// <summary>Puts a running server in the place of a holder. Returns false if there is none.</summary>
    /// <param name="agent">The agent to take if it can be.</param>
    public bool TryReplace(List<int> holders, int old, string? agent)
    {
        if (Choose(holders.FindAll(h => h != old), agent) is not { Runs: true } next || next.Holder.Id == old)
        {
            return false;
        }
        Swap(holders, old, next.Holder.Id);
        return true;
    }

    public void Swap(List<int> holders, int old, int next)
    {
        int position = holders.IndexOf(old);
        Drop(holders, old);
        Add(holders, next);
        holders.Remove(next);
        holders.Insert(position, next);
    }

    /// <summary>What a swap of two active holders would add: replicas that share a zone, and surplus partners.</summary>
    public (int SharedZones, int Partners) CostOfSwap(List<int> holders, int old, int next)
    {
        Site[] others = SitesOf(holders.Where(h => h != old));
        (int zones, int partners) = CostOf(_sites[next], others);
        return (zones - CostOf(_sites[old], others).SharedZones, partners);
    }

    private static (int SharedZones, int Partners) CostOf(Site site, Site[] others)
    {
        (int zones, int partners) = (0, 0);
        foreach (Site other in others)
        {
            zones += other.Holder.Zone == site.Holder.Zone ? 1 : 0;
            if (!site.Partners.Contains(other.Holder.Id))
            {
                partners += site.Partners.Count >= PartnersWanted ? 1 : 0;
                partners += other.Partners.Count >= PartnersWanted ? 1 : 0;
            }
        }
        return (zones, partners);
    }

    private Site[] SitesOf(IEnumerable<int> holders) => [.. holders.Select(h => _sites.GetValueOrDefault(h)).OfType<Site>()];

    private Site? Choose(List<int> holders, string? agent)
    {
        Site[] others = SitesOf(holders);
        return _active.Where(s => !holders.Contains(s.Holder.Id)).MinBy(s => (!s.Runs, s.Holder.AgentId != agent, CostOf(s, others), s.Load));
    }

    private void Add(List<int> holders, int holder, int partitions = 1)
    {
        if (_sites.TryGetValue(holder, out Site? site))
        {
            site.Load += partitions;
            foreach (int other in holders)
            {
                site.Partners.Add(other);
                _sites.GetValueOrDefault(other)?.Partners.Add(holder);
            }
        }
        holders.Add(holder);
    }

    private void Drop(List<int> holders, int holder)
    {
        holders.Remove(holder);
        _sites.GetValueOrDefault(holder)?.Load -= 1;
    }

    private sealed class Site(ReplicaHolder holder, bool runs)
    {
        public ReplicaHolder Holder => holder;

        public bool Runs => runs;

        public HashSet<int> Partners { get; } = [];

        public int Load { get; set; }

        public int Leads { get; set; }

        /// <summary>The leaders that this instance has placed here. They count first, so that each topic is spread.</summary>
        public int NewLeads { get; set; }
    }
}
