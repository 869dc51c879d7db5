namespace StreamHouse.Broker.Mirroring.Convergence;

/// <summary>One write. Writes are ordered by their clocks, then by their replicas.</summary>
internal readonly record struct Dot(long Clock, long Replica)
{
    public bool IsAfter(Dot other) => Clock != other.Clock ? Clock > other.Clock : Replica > other.Replica;
}

/// <summary>A replica's last write to a key. For a counter, it has the sum of that replica's writes.</summary>
internal readonly record struct VectorEntry(long Replica, long Clock, long Total);

/// <summary>A member of a set, with a write that has added it.</summary>
internal readonly record struct SetMember(string Text, Dot Added);

/// <summary>
/// The state of one key, for all three kinds. The version vector alone decides the last writer, and carries a counter's totals. A set adds its members:
/// one that the vector covers but the list lacks was removed. <see cref="Join"/> is commutative, associative and idempotent. Immutable.
/// </summary>
/// <param name="vector">Ordered by replica.</param>
/// <param name="members">In <see cref="MemberOrder"/>.</param>
internal sealed class KeyState(VectorEntry[] vector, SetMember[] members)
{
    public static KeyState Empty { get; } = new([], []);

    public static Comparer<SetMember> MemberOrder { get; } = Comparer<SetMember>.Create(static (a, b) =>
        string.CompareOrdinal(a.Text, b.Text) is not 0 and int order ? order
            : (a.Added.Replica, a.Added.Clock).CompareTo((b.Added.Replica, b.Added.Clock)));

    public ReadOnlySpan<VectorEntry> Vector => vector;

    public ReadOnlySpan<SetMember> Members => members;

    /// <summary>The write that wins.</summary>
    public Dot Last
    {
        get
        {
            Dot last = default;
            foreach (VectorEntry entry in vector)
            {
                Dot dot = new(entry.Clock, entry.Replica);
                last = dot.IsAfter(last) ? dot : last;
            }
            return last;
        }
    }

    /// <summary>The value of a counter.</summary>
    public Int128 Sum
    {
        get
        {
            Int128 sum = 0;
            foreach (VectorEntry entry in vector)
            {
                sum += entry.Total;
            }
            return sum;
        }
    }

    /// <summary>Whether this state has seen every write that another has.</summary>
    public bool Covers(KeyState other)
    {
        foreach (VectorEntry entry in other.Vector)
        {
            if (!HasSeen(new Dot(entry.Clock, entry.Replica)))
            {
                return false;
            }
        }
        return true;
    }

    /// <summary>Applies a local write, whose clock is above all in this state.</summary>
    /// <exception cref="OverflowException">The replica's total has more than 64 bits.</exception>
    public KeyState Write(Dot dot, long difference = 0, SetChange? change = null)
    {
        VectorEntry[] written = JoinVectors(vector, [new VectorEntry(dot.Replica, dot.Clock, checked(Find(dot.Replica).Total + difference))]);
        if (change is null)
        {
            return new KeyState(written, members);
        }
        List<SetMember> kept = new(members.Length + change.Added.Count);
        foreach (SetMember member in members)
        {
            if (!change.Removed.Contains(member.Text) && !change.Added.Contains(member.Text))
            {
                kept.Add(member);
            }
        }
        foreach (string text in change.Added)
        {
            kept.Add(new SetMember(text, dot));
        }
        kept.Sort(MemberOrder);
        return new KeyState(written, [.. kept]);
    }

    /// <summary>Merges two states.</summary>
    public KeyState Join(KeyState other)
    {
        ReadOnlySpan<SetMember> theirs = other.Members;
        List<SetMember> joined = [];
        for (int mine = 0, their = 0; mine < members.Length || their < theirs.Length;)
        {
            int order = mine == members.Length ? 1 : their == theirs.Length ? -1 : MemberOrder.Compare(members[mine], theirs[their]);
            SetMember member = order <= 0 ? members[mine] : theirs[their];
            if (order == 0 || !(order < 0 ? other : this).HasSeen(member.Added))
            {
                joined.Add(member);
            }
            (mine, their) = (order <= 0 ? mine + 1 : mine, order >= 0 ? their + 1 : their);
        }
        return new KeyState(JoinVectors(vector, other.Vector), [.. joined]);
    }

    private static VectorEntry[] JoinVectors(ReadOnlySpan<VectorEntry> left, ReadOnlySpan<VectorEntry> right)
    {
        var joined = new VectorEntry[left.Length + right.Length];
        int count = 0;
        for (int l = 0, r = 0; l < left.Length || r < right.Length;)
        {
            int order = l == left.Length ? 1 : r == right.Length ? -1 : left[l].Replica.CompareTo(right[r].Replica);
            joined[count++] = order < 0 || (order == 0 && left[l].Clock >= right[r].Clock) ? left[l] : right[r];
            (l, r) = (order <= 0 ? l + 1 : l, order >= 0 ? r + 1 : r);
        }
        Array.Resize(ref joined, count);
        return joined;
    }

    private bool HasSeen(Dot dot) => Find(dot.Replica).Clock >= dot.Clock;

    private VectorEntry Find(long replica)
    {
        foreach (VectorEntry entry in vector)
        {
            if (entry.Replica == replica)
            {
                return entry;
            }
        }
        return default;
    }
}
