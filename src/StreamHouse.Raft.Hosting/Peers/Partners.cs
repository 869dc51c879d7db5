using System.Net;

namespace StreamHouse.Raft.Hosting.Peers;

/// <summary>Decides which nodes a managed host connects to: those that share a group with it, by its knowledge or theirs. Thread-safe.</summary>
/// <param name="link">Sets the address of a peer, or removes the peer with null. It is called under this object's lock.</param>
internal sealed class Partners(NodeId self, Action<NodeId, EndPoint?> link)
{
    /// <summary>A link outlasts its last group by this time, so that a removed replica learns of its removal.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Partner> _partners = [];
    private IReadOnlyDictionary<NodeId, EndPoint> _addresses = new Dictionary<NodeId, EndPoint>();

    public void SetAddresses(IReadOnlyDictionary<NodeId, EndPoint> addresses)
    {
        lock (_lock)
        {
            _addresses = addresses;
            foreach (NodeId node in _partners.Keys)
            {
                link(node, addresses.GetValueOrDefault(node));
            }
        }
    }

    /// <summary>Follows the membership of one of this node's replicas. Null stands for a replica that does not run.</summary>
    public void Replace(Membership? before, Membership? after)
    {
        lock (_lock)
        {
            Count(after, +1);
            Count(before, -1);
        }
    }

    /// <summary>A node says that it shares a group with this one. A joining replica knows no members yet, but must answer its leader.</summary>
    public void OnWanted(NodeId node)
    {
        lock (_lock)
        {
            Touch(node);
        }
    }

    public bool SharesGroup(NodeId node)
    {
        lock (_lock)
        {
            return _partners.GetValueOrDefault(node) is { Groups: > 0 };
        }
    }

    public void Advance(TimeSpan elapsed)
    {
        lock (_lock)
        {
            foreach ((NodeId node, Partner partner) in _partners)
            {
                if (partner.Groups != 0)
                {
                    continue;
                }
                partner.Unused += elapsed;
                if (partner.Unused > Linger)
                {
                    _partners.Remove(node);
                    link(node, null);
                }
            }
        }
    }

    private void Count(Membership? membership, int step)
    {
        foreach (ReplicaId member in membership is null ? [] : membership.Members)
        {
            Touch(NodeId.Of(member))?.Groups += step;
        }
    }

    private Partner? Touch(NodeId node)
    {
        if (!_partners.TryGetValue(node, out Partner? partner) && node != self)
        {
            _partners.Add(node, partner = new());
            link(node, _addresses.GetValueOrDefault(node));
        }
        partner?.Unused = TimeSpan.Zero;
        return partner;
    }

    private sealed class Partner
    {
        public int Groups { get; set; }

        public TimeSpan Unused { get; set; }
    }
}
