using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.Simulation.Mixed;

namespace StreamHouse.Simulation.Queues;

/// <summary>What the clients of one queue know, and the checks of its promises.</summary>
/// <param name="storedStateOf">Reads a record's state from the metadata. Lost responses use up deliveries, so a record can die unseen.</param>
internal sealed class QueueModel(Func<Job, RangeState> storedStateOf)
{
    // The leader's two clocks each drop fractions of a millisecond.
    private static readonly TimeSpan Rounding = TimeSpan.FromMilliseconds(2);

    public List<Job> Jobs { get; } = [];

    public int Limit { get; set; } = 5;

    public TimeSpan Backoff { get; set; }

    /// <summary>The time since which all servers know of key order. Null without it.</summary>
    public TimeSpan? OrderedSince { get; set; }

    /// <summary>Whether keys keep their order across partitions, as in a split.</summary>
    public bool SpansPartitions { get; set; }

    /// <summary>Whether the servers' clocks agree. Otherwise schedules can be wrong, and a lock can end early when its leader changes.</summary>
    public Func<bool> ClocksAgree { get; init; } = static () => true;

    /// <summary>Each request for a trim, whatever its outcome.</summary>
    public List<(int Partition, long Before)> Trims { get; } = [];

    /// <summary>Each request for a redrive, whatever its outcome.</summary>
    public List<(int Partition, long First, long Last)> Redrives { get; } = [];

    public Job Make(string? key)
    {
        Jobs.Add(new(Jobs.Count, key));
        return Jobs[^1];
    }

    public bool IsOpen(Job job) => storedStateOf(job) is not (RangeState.Finished or RangeState.Dead);

    public bool IsDead(Job job) => job.Place is not null && storedStateOf(job) == RangeState.Dead;

    public bool IsTrimmed(int partition, long offset) => Trims.Exists(trim => trim.Partition == partition && offset < trim.Before);

    /// <summary>Checks the records of one response.</summary>
    public void Receive(IReadOnlyList<Delivery> response)
    {
        foreach (Delivery delivery in response)
        {
            Job job = delivery.Job;
            Require(job.Outcome != Outcome.Hidden, $"A worker gets {job}, which is aborted, refused or in an open transaction.");
            Require(job.BadTime is null || RedrivesOf(job) > 0, $"A worker gets {job}, whose time is '{job.BadTime}'.");
            Require(!(job.AcceptedAt <= delivery.AskedAt), $"A worker gets {job} again after a confirmed accept.");
            Require(delivery.Count >= 1 && delivery.Count <= Limit, $"A worker gets {delivery}, but the limit is {Limit}.");

            // An orderly close returns a last delivery.
            int repeats = job.Deliveries.Count(other => other.Count == delivery.Count && !(other.IsClosed && other.Count == Limit));
            Require(repeats <= RedrivesOf(job), $"A worker gets {delivery} a second time.");
            Require(delivery.Count < Limit || response.Count == 1, $"The last delivery of {job} is not alone in its response.");
            CheckLocks(delivery);
            CheckOrder(delivery);
            Require(!ClocksAgree() || !(delivery.ReceivedAt + Rounding < DueOf(delivery)), $"A worker gets {delivery} before its time.");
            job.Deliveries.Add(delivery);
        }
    }

    /// <summary>Checks the response to an acknowledgement.</summary>
    public void Settle(Delivery delivery, AcknowledgeType type, SettlementKind kind, BrokerErrorCode outcome, TimeSpan sentAt, TimeSpan now)
    {
        bool isInTime = ClocksAgree() && now < delivery.LockedUntil;
        if (outcome == BrokerErrorCode.InvalidRecordState && !(delivery.GivenUpAt < sentAt))
        {
            Require(!isInTime, $"The {type} of {delivery} is refused, although its lock is valid.");
            delivery.IsRefused = type != AcknowledgeType.Renew;
        }
        // In a share session, a late acknowledgement of a dead record succeeds too.
        if (outcome != BrokerErrorCode.None || (kind == SettlementKind.Session && !isInTime))
        {
            return;
        }
        if (type == AcknowledgeType.Renew)
        {
            delivery.RenewedAt = sentAt;
            CheckLocks(delivery);
        }
        delivery.Job.AcceptedAt ??= type == AcknowledgeType.Accept ? now : null;
    }

    /// <summary>Checks that each record is finished, dead or counted as expired.</summary>
    /// <param name="dead">The records that were dead when the queue had no open ones.</param>
    /// <param name="letters">The delivery counts in the letters of each record. Null if the group wants no letters.</param>
    /// <param name="expired">The count of each partition.</param>
    public void Audit(IReadOnlyList<Job> dead, ILookup<Job, int>? letters, IReadOnlyList<long> expired)
    {
        long[] uncounted = [.. expired];
        foreach (Job job in Jobs.Where(job => job.IsOwed))
        {
            bool isDead = dead.Contains(job), hasLetter = letters?.Contains(job) == true;
            bool mayBeRejected = job.BadTime is not null || job.MayHave(AcknowledgeType.Reject) || IsTrimmed(job);
            Require(!isDead || letters is null || hasLetter, $"No letter tells of the death of {job}.");
            Require(mayBeRejected || letters?[job].All(count => count == Limit) != false, $"A letter tells that {job} has died before the limit.");
            Require(
                job.AcceptedAt is null || !(isDead || (hasLetter && RedrivesOf(job) == 0)),
                $"The accept of {job} was confirmed, but it has died.");
            if (!isDead && !job.MayHave(AcknowledgeType.Accept))
            {
                Require(IsTrimmed(job), $"The queue has lost {job}: it is not accepted, dead or trimmed.");
                Require(letters is null, $"The queue has forgotten {job} after a trim.");
                Require(--uncounted[job.Place!.Value.Partition] >= 0, $"The expiry of {job} is not counted.");
            }
        }
    }

    /// <summary>Without faults no response is lost, so the workers must have got every delivery.</summary>
    public void RequireAllDeliveries()
    {
        foreach (Delivery delivery in Jobs.SelectMany(job => job.Deliveries))
        {
            Require(delivery.Count == 1 || Before(delivery) is not null, $"No worker has got the delivery before {delivery}.");
        }
    }

    private static Delivery? Before(Delivery delivery) => delivery.Job.Deliveries.Find(other => other.Count == delivery.Count - 1);

    private bool IsTrimmed(Job job) => job.Place is var (partition, offset) && IsTrimmed(partition, offset);

    private int RedrivesOf(Job job) =>
        job.Place is var (partition, offset) ? Redrives.Count(r => r.Partition == partition && r.First <= offset && offset <= r.Last) : 0;

    private TimeSpan? DueOf(Delivery delivery)
    {
        if (RedrivesOf(delivery.Job) > 0 || Before(delivery) is not { } before)
        {
            return delivery.Job.Due;
        }
        TimeSpan backoff = Backoff * (1 << (before.Count - 1));
        TimeSpan? afterRelease = before.GivenUpAt + (before.Delay ?? backoff);
        return afterRelease < before.LockedUntil + backoff ? afterRelease : before.LockedUntil + backoff;
    }

    // Key order does not cover redriven records. A record that is trimmed before order is switched on has no key any more.
    private bool HasOrder(Job job) =>
        job is { Key: not null, BadTime: null, Place: not null, Outcome: not Outcome.Hidden }
        && RedrivesOf(job) == 0 && (OrderedSince == TimeSpan.Zero || !IsTrimmed(job));

    private static bool AreNeighbours(Job one, Job other) => one.Place?.Partition == other.Place?.Partition;

    private List<Job> OthersOfKey(Job job) => OrderedSince is null || !HasOrder(job) ? []
        : Jobs.FindAll(other => other != job && other.Key == job.Key && HasOrder(other) && (SpansPartitions || AreNeighbours(job, other)));

    private void CheckLocks(Delivery delivery)
    {
        Delivery? rival = delivery.Job.Deliveries.Find(other => other != delivery && other.Overlaps(delivery))
            ?? OthersOfKey(delivery.Job).SelectMany(job => job.Deliveries)
                .FirstOrDefault(other => other.Overlaps(delivery) && (MustWait(delivery, other) || MustWait(other, delivery)));
        Require(rival is null || !ClocksAgree(), $"Two locks are valid at once: {rival} and {delivery}.");

        bool MustWait(Delivery one, Delivery other) => one.AskedAt >= OrderedSince
            && (other.AskedAt >= OrderedSince || (other.ReceivedAt <= one.AskedAt && AreNeighbours(one.Job, other.Job)));
    }

    private void CheckOrder(Delivery delivery)
    {
        Job? passed = delivery.AskedAt >= OrderedSince
            ? OthersOfKey(delivery.Job).Find(other => IsAhead(other) && other.AcceptedAt is null && IsOpen(other))
            : null;
        Require(passed is null, $"A worker gets {delivery.Job} while {passed} is open.");

        // A scheduled record joins its key's line when the leader finds it due. Workers know that only from its delivery.
        // A record that is trimmed before a take has read its key stays open for its letter, but is in no line.
        bool IsAhead(Job other) => other.Number < delivery.Job.Number && !(IsTrimmed(other) && other.Deliveries.Count == 0)
            && (other.Due is null || other.Deliveries.Exists(earlier => earlier.ReceivedAt <= delivery.AskedAt));
    }
}
