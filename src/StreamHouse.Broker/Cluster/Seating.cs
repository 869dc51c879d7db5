using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Cluster;

/// <summary>Spreads the partitions of some topics over processes. The result does not depend on when each topic was added.</summary>
/// <remarks>
/// Partitions choose in the order of their hashes. Until the first process is full, a choice depends only on the partition's own topic. So a new topic
/// changes only the last choices. With equal capacities, their number grows with the square root of the partitions.
/// </remarks>
internal sealed class Seating(List<ClusterNode> nodes)
{
    private const double TopicSlack = 0.25;

    // For more new seats, one sort is cheaper than an insertion of each.
    private const int InsertionsMax = 64;

    private static readonly Comparer<Seat> InOrder = Comparer<Seat>.Create(
        static (a, b) => a.Order != b.Order ? a.Order.CompareTo(b.Order) : TopicPartition.KeyOrder.Compare(a.Partition, b.Partition));

    private readonly ulong[] _seeds = [.. nodes.Select(n => StableHash.Of(n.AgentId))];
    private readonly int[] _taken = new int[nodes.Count];
    private readonly List<Seat> _seats = [];
    private int _displaced;

    public List<ClusterNode> Nodes => nodes;

    /// <summary>Adds topics.</summary>
    /// <param name="topics">The new topics.</param>
    /// <param name="preferredAgent">Finds the agent to which a new partition is pinned.</param>
    /// <param name="assign">Gets the process of each new partition, and of each one that has moved. Its last call for a partition counts.</param>
    public void Add(IEnumerable<TopicDescription> topics, Func<TopicPartition, string?> preferredAgent, Action<TopicPartition, ClusterNode> assign)
    {
        List<Seat> added = [.. topics.SelectMany(topic => SeatFreely(topic, preferredAgent, assign))];
        if (added.Count > InsertionsMax)
        {
            _seats.AddRange(added);
            _seats.Sort(InOrder);
        }
        else
        {
            added.ForEach(Insert);
        }
        RepeatLastChoices(assign);
    }

    /// <summary>Removes the partitions of whole topics. It ignores those that have no seat here.</summary>
    /// <param name="deleted">The partitions. None is pinned.</param>
    /// <param name="assign">Gets the process of each partition that has moved.</param>
    public void Remove(HashSet<TopicPartition> deleted, Action<TopicPartition, ClusterNode> assign)
    {
        int[] places = [.. deleted.Select(partition => _seats.BinarySearch(new Seat(partition, null!), InOrder)).Where(i => i >= 0).OrderDescending()];
        if (places.Length == 0)
        {
            return;
        }
        foreach (Seat seat in places.Select(place => _seats[place]))
        {
            _taken[seat.Node]--;
            _displaced -= seat.Node == seat.FreeChoice ? 0 : 1;
        }
        if (places.Length > InsertionsMax)
        {
            _seats.RemoveAll(seat => deleted.Contains(seat.Partition));
        }
        else
        {
            Array.ForEach(places, _seats.RemoveAt);
        }
        RepeatLastChoices(assign);
    }

    // Seats the partitions of a topic as if no process were full.
    private List<Seat> SeatFreely(TopicDescription topic, Func<TopicPartition, string?> preferredAgent, Action<TopicPartition, ClusterNode> assign)
    {
        Room room = new(topic.Partitions, nodes, TopicSlack);
        List<Seat> seats = new(topic.Partitions);
        for (int i = 0; i < topic.Partitions; i++)
        {
            TopicPartition partition = new(topic.Id, i);
            int preferred = preferredAgent(partition) is { } agent ? nodes.FindIndex(n => n.AgentId == agent) : -1;
            if (preferred < 0)
            {
                seats.Add(new Seat(partition, room));
                continue;
            }
            Take(preferred, room, 1);
            assign(partition, nodes[preferred]);
        }
        seats.Sort(InOrder);
        foreach (Seat seat in seats)
        {
            seat.Node = seat.FreeChoice = Choose(seat.Order, room, null) ?? Choose(seat.Order, null, null)!.Value;
            Take(seat.Node, room, 1);
            assign(seat.Partition, nodes[seat.Node]);
        }
        return seats;
    }

    private void Insert(Seat seat)
    {
        int index = _seats.BinarySearch(seat, InOrder);
        _seats.Insert(index < 0 ? ~index : index, seat);
    }

    // Takes choices back until all that remain were free and leave room in every process. Then makes them again.
    private void RepeatLastChoices(Action<TopicPartition, ClusterNode> assign)
    {
        Room all = new(_taken.Sum(), nodes);
        for (int node = 0; node < _taken.Length; node++)
        {
            all.Take(node, _taken[node]);
        }
        int next = _seats.Count;
        while (next > 0 && (_displaced > 0 || !all.HasEverywhere))
        {
            Count(_seats[--next], all, -1);
        }
        for (; next < _seats.Count; next++)
        {
            (Seat seat, int before) = (_seats[next], _seats[next].Node);
            seat.Node = Choose(seat.Order, all, seat.Topic) ?? Choose(seat.Order, all, null) ?? Choose(seat.Order, null, null)!.Value;
            Count(seat, all, 1);
            if (seat.Node != before)
            {
                assign(seat.Partition, nodes[seat.Node]);
            }
        }
    }

    private void Count(Seat seat, Room all, int count)
    {
        Take(seat.Node, seat.Topic, count);
        all.Take(seat.Node, count);
        _displaced += seat.Node == seat.FreeChoice ? 0 : count;
    }

    private void Take(int node, Room topic, int count)
    {
        _taken[node] += count;
        topic.Take(node, count);
    }

    // Finds the process with the highest score among those that have room in both.
    private int? Choose(ulong order, Room? one, Room? other)
    {
        int? best = null;
        ulong highest = 0;
        for (int i = 0; i < _seeds.Length; i++)
        {
            ulong score = StableHash.Mix(order ^ _seeds[i]);
            if ((best is null || score > highest) && one?.Has(i) != false && other?.Has(i) != false)
            {
                (best, highest) = (i, score);
            }
        }
        return best;
    }

    private sealed class Seat(TopicPartition partition, Room topic)
    {
        public TopicPartition Partition => partition;

        public Room Topic => topic;

        public ulong Order { get; } = StableHash.Of(partition);

        public int FreeChoice { get; set; }

        public int Node { get; set; }
    }
}
