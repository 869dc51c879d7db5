using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Remembers the refused batches of idempotent producers until they are sent again. A producer has several batches in flight, so a refused one leaves a
/// gap in its sequence. The answer <see cref="BrokerErrorCode.OutOfOrderSequence"/> to the next batch would make some clients stop, and others send
/// everything again under a new epoch, which stores records twice. So the next batches get the refusal of the first one until that one is back.
/// </summary>
/// <remarks>
/// One for each partition and process. It outlives the partition's writers: a batch may be refused because the lease is not held yet, or no more.
/// Safe for concurrent use.
/// </remarks>
internal sealed class RefusedSequences(int producersMax, TimeProvider clock)
{
    /// <summary>After this time the producer has given the batch up.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Clients resend a refused batch before any new one. If later ones are still refused after this time, the first may have been stored through another
    /// process. Or the network is slow, and it has yet to come back. So both are remembered.
    /// </summary>
    private static readonly TimeSpan ResentWithin = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long _addedAt = clock.GetTimestamp();
    private int _count;

    /// <summary>Whether nothing is remembered. Then appends need no lock.</summary>
    public bool IsEmpty => Volatile.Read(ref _count) == 0;

    /// <summary>Whether all producers have given up the batches that it may remember.</summary>
    public bool IsOutdated => clock.GetElapsedTime(Volatile.Read(ref _addedAt)) > KeptFor;

    // Most partitions never refuse a batch, so these are created at the first use.
    private Dictionary<long, Refused> Lowest => field ??= [];

    private Queue<(long ProducerId, long Since)> ByTime => field ??= new();

    /// <summary>Remembers a refused batch if its producer is idempotent. The batch may be invalid.</summary>
    public void Add(ReadOnlySpan<byte> batch, in AppendResult refusal)
    {
        if (batch.Length >= RecordBatchLayout.Records && ProducerStamp.TryRead(new RecordBatchView(batch), out ProducerStamp stamp))
        {
            Add(stamp, refusal);
        }
    }

    /// <summary>Remembers a refused batch, unless an earlier one of its producer is remembered.</summary>
    public void Add(in ProducerStamp stamp, in AppendResult refusal)
    {
        Volatile.Write(ref _addedAt, clock.GetTimestamp());
        if (stamp.MarkerNumber is not null)
        {
            return; // a marker has no sequence, so it leaves no gap
        }
        lock (_lock)
        {
            Refused refused = new(stamp.Epoch, stamp.FirstSequence, refusal, clock.GetTimestamp(), Later: null);
            Refused? known = Recall(stamp.ProducerId);
            Refused merged = Merge(known, refused);
            if (merged == known)
            {
                return;
            }
            Lowest[stamp.ProducerId] = merged;
            ByTime.Enqueue((stamp.ProducerId, refused.Since));
            DropOld();
        }
    }

    /// <summary>
    /// Finds an earlier batch that was refused and has not come back. Forgets it if this is the batch, or one of a newer epoch.
    /// </summary>
    /// <returns>Null if nothing stands in the way of this batch.</returns>
    public RefusedBatch? Find(in ProducerStamp stamp)
    {
        if (IsEmpty)
        {
            return null;
        }
        lock (_lock)
        {
            DropOld();
            if (Recall(stamp.ProducerId) is not { } known || stamp.Epoch < known.Epoch)
            {
                return null;
            }
            if (stamp.Epoch == known.Epoch && !Contains(stamp, known.Sequence))
            {
                return IsBehind(known.Sequence, stamp.FirstSequence) ? new RefusedBatch(known.Sequence, known.Refusal) : null;
            }
            Lowest.Remove(stamp.ProducerId);
            Volatile.Write(ref _count, Lowest.Count);
            return null;
        }
    }

    /// <summary>Whether a producer is still expected to send a refused batch again.</summary>
    public bool AwaitsRetry()
    {
        if (IsEmpty)
        {
            return false;
        }
        lock (_lock)
        {
            return Lowest.Values.Any(refused => refused.Refusal.Error.IsRetriable() && clock.GetElapsedTime(refused.Since) < ResentWithin);
        }
    }

    // Returns what is remembered of a producer, without what is over.
    private Refused? Recall(long producerId)
    {
        Refused? known = Lowest.GetValueOrDefault(producerId);
        while (known is not null && IsOver(known.Since))
        {
            known = known.Later;
        }
        return known;
    }

    // Returns the same object if it already covers the next refusal.
    private Refused Merge(Refused? known, Refused next)
    {
        bool isCovered = known is not null && (known.Epoch > next.Epoch || (known.Epoch == next.Epoch && IsBehind(known.Sequence, next.Sequence)));
        if (!isCovered)
        {
            return next;
        }
        if (clock.GetElapsedTime(known!.Since) < ResentWithin)
        {
            return known;
        }
        Refused later = Merge(known.Later, next);
        return later == known.Later ? known : known with { Later = later };
    }

    private void DropOld()
    {
        while (ByTime.TryPeek(out (long ProducerId, long Since) oldest) && (IsOver(oldest.Since) || ByTime.Count > producersMax))
        {
            ByTime.Dequeue();
            if (Lowest.TryGetValue(oldest.ProducerId, out Refused? known) && known.Since == oldest.Since)
            {
                Lowest.Remove(oldest.ProducerId);
                if (known.Later is { } later)
                {
                    Lowest.Add(oldest.ProducerId, later);
                }
            }
        }
        Volatile.Write(ref _count, Lowest.Count);
    }

    private bool IsOver(long since) => clock.GetElapsedTime(since) >= KeptFor;

    private static bool Contains(in ProducerStamp stamp, int sequence) =>
        Distance(stamp.FirstSequence, sequence) <= Distance(stamp.FirstSequence, stamp.LastSequence);

    // Sequences wrap from the largest to 0, so "behind" means less than half the range behind.
    private static bool IsBehind(int sequence, int other) => Distance(sequence, other) is > 0 and < 1 << 30;

    private static int Distance(int from, int to) => (to - from) & int.MaxValue;

    /// <param name="Epoch">The producer's epoch.</param>
    /// <param name="Sequence">First sequence of the batch.</param>
    /// <param name="Refusal">The answer that the producer got.</param>
    /// <param name="Since">When it was refused, as a timestamp of the clock.</param>
    /// <param name="Later">A later batch of the same producer, refused at least <see cref="ResentWithin"/> afterwards.</param>
    private sealed record Refused(short Epoch, int Sequence, AppendResult Refusal, long Since, Refused? Later);
}

/// <summary>A refused batch of an idempotent producer.</summary>
/// <param name="Sequence">Its first sequence.</param>
/// <param name="Refusal">The answer that the producer got.</param>
public readonly record struct RefusedBatch(int Sequence, AppendResult Refusal);
