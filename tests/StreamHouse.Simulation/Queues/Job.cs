using StreamHouse.Contracts.Queues;
using StreamHouse.Simulation.Mixed;

namespace StreamHouse.Simulation.Queues;

/// <summary>A record of a queue's topic. One producer writes them, so their numbers are the order of each key.</summary>
internal sealed class Job(int number, string? key)
{
    public int Number => number;

    public string? Key => key;

    public Outcome Outcome { get; set; }

    /// <summary>Null until it is acknowledged or delivered.</summary>
    public (int Partition, long Offset)? Place { get; set; }

    /// <summary>The virtual time before which it must not go out. Null without a schedule.</summary>
    public TimeSpan? Due { get; set; }

    /// <summary>A header with a time that the leader must reject.</summary>
    public string? BadTime { get; set; }

    /// <summary>Whether every worker fails on it.</summary>
    public bool IsPoison { get; set; }

    public List<Delivery> Deliveries { get; } = [];

    /// <summary>When a worker got the first confirmation of an accept.</summary>
    public TimeSpan? AcceptedAt { get; set; }

    public bool IsOwed => Place is not null && Outcome == Outcome.Committed;

    /// <summary>Whether a worker has sent this verdict, and it may have taken effect.</summary>
    public bool MayHave(AcknowledgeType verdict) => Deliveries.Exists(delivery => delivery.Verdict == verdict && !delivery.IsRefused);

    /// <summary>Lets the record begin anew, as after a reset.</summary>
    public void Forget()
    {
        Deliveries.Clear();
        AcceptedAt = null;
    }

    public override string ToString() => $"record {Number} (key {Key ?? "none"}, at {Place?.Partition}/{Place?.Offset})";
}

/// <summary>A record at one worker. All times are virtual, and as that worker knows them.</summary>
internal sealed class Delivery(Job job, int count, long holder, TimeSpan lockTime)
{
    public Job Job => job;

    public int Count => count;

    public long Holder => holder;

    public TimeSpan Lock => lockTime;

    /// <summary>The leader has taken the record between this time and <see cref="ReceivedAt"/>.</summary>
    public required TimeSpan AskedAt { get; init; }

    public required TimeSpan ReceivedAt { get; init; }

    /// <summary>When the worker sent the last renewal that was confirmed.</summary>
    public TimeSpan? RenewedAt { get; set; }

    /// <summary>When the worker first sent its verdict.</summary>
    public TimeSpan? GivenUpAt { get; set; }

    public AcknowledgeType? Verdict { get; set; }

    /// <summary>The wait that its release has named.</summary>
    public TimeSpan? Delay { get; set; }

    /// <summary>Whether the worker has closed its session in an orderly way.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Whether the verdict has certainly had no effect.</summary>
    public bool IsRefused { get; set; }

    /// <summary>The lock does not expire earlier. The leader's clock drops fractions of a millisecond.</summary>
    public TimeSpan LockedUntil => (RenewedAt ?? AskedAt) + Lock - TimeSpan.FromMilliseconds(1);

    /// <summary>The worker surely holds the record from <see cref="ReceivedAt"/> until this time.</summary>
    public TimeSpan HeldUntil => GivenUpAt < LockedUntil ? GivenUpAt.Value : LockedUntil;

    public bool Overlaps(Delivery other) =>
        Math.Max(ReceivedAt.Ticks, other.ReceivedAt.Ticks) < Math.Min(HeldUntil.Ticks, other.HeldUntil.Ticks);

    public override string ToString() => $"delivery {Count} of {Job}";
}
