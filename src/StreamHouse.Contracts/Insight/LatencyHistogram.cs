using System.Numerics;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Contracts.Insight;

/// <summary>Appends that took about the same time.</summary>
/// <param name="Durability">What their producers waited for.</param>
/// <param name="Index">The bucket's number. Slower appends have higher numbers.</param>
/// <param name="Appends">The number of appends.</param>
/// <param name="Sum">Their steps together.</param>
public readonly record struct LatencyBucket(AckDurability Durability, int Index, long Appends, AppendSteps Sum);

/// <summary>
/// Counts appends by their total time, in buckets that are at most 12.5 % wide. Each bucket adds up the steps of its appends. So the steps of a
/// percentile add up to its total, which percentiles of single steps would not. Not safe for concurrent use.
/// </summary>
public sealed class LatencyHistogram
{
    private const int OctaveBits = 3;

    // The last bucket begins at about four minutes.
    private const int BucketCount = 26 << OctaveBits;

    private const int Durabilities = (int)AckDurability.Quorum + 1;

    private readonly (long Appends, AppendSteps Sum)[] _cells = new (long, AppendSteps)[BucketCount * Durabilities];

    /// <summary>The number of appends.</summary>
    public long Appends { get; private set; }

    /// <summary>Counts one append. It allocates nothing.</summary>
    public void Add(AckDurability durability, in AppendSteps steps) => Add(new LatencyBucket(durability, IndexOf(steps.Total), 1, steps));

    /// <summary>Adds buckets of another histogram. Ignores durabilities that only a newer version knows.</summary>
    public void Add(IEnumerable<LatencyBucket> buckets)
    {
        ArgumentNullException.ThrowIfNull(buckets);
        foreach (LatencyBucket bucket in buckets)
        {
            if ((uint)bucket.Durability < Durabilities && (uint)bucket.Index < BucketCount)
            {
                Add(bucket);
            }
        }
    }

    /// <summary>Returns the buckets that have appends, the fastest first, and empties the histogram.</summary>
    public LatencyBucket[] Take()
    {
        if (Appends == 0)
        {
            return [];
        }
        List<LatencyBucket> used = [];
        for (int i = 0; i < _cells.Length; i++)
        {
            if (_cells[i].Appends > 0)
            {
                used.Add(new LatencyBucket((AckDurability)(i % Durabilities), i / Durabilities, _cells[i].Appends, _cells[i].Sum));
                _cells[i] = default;
            }
        }
        Appends = 0;
        return [.. used];
    }

    /// <summary>Returns the mean steps of the appends at a percentile. Null if there are no appends.</summary>
    /// <param name="buckets">The result of <see cref="Take"/>, or a part of it.</param>
    /// <param name="percentile">Above 0, and up to 100.</param>
    public static AppendSteps? At(IReadOnlyList<LatencyBucket> buckets, double percentile)
    {
        ArgumentNullException.ThrowIfNull(buckets);

        // As a double, 99.9 is a little more than that, which would raise the rank.
        long rank = (long)Math.Ceiling(buckets.Sum(static b => b.Appends) * Math.Round((decimal)percentile, 6) / 100);
        foreach (LatencyBucket bucket in buckets)
        {
            if ((rank -= bucket.Appends) <= 0)
            {
                (AppendSteps sum, long n) = (bucket.Sum, bucket.Appends);
                return new AppendSteps(sum.Queue / n, sum.LogSync / n, sum.Upload / n, sum.Commit / n, sum.Answer / n);
            }
        }
        return null;
    }

    private static int IndexOf(long microseconds)
    {
        int shift = Math.Max(0, BitOperations.Log2((ulong)Math.Max(0, microseconds)) - OctaveBits);
        return (int)Math.Clamp(((long)shift << OctaveBits) + (microseconds >> shift), 0, BucketCount - 1);
    }

    private void Add(in LatencyBucket bucket)
    {
        ref (long Appends, AppendSteps Sum) cell = ref _cells[(bucket.Index * Durabilities) + (int)bucket.Durability];
        cell = (cell.Appends + bucket.Appends, cell.Sum.Add(bucket.Sum));
        Appends += bucket.Appends;
    }
}
