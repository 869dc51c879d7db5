using System.Globalization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Queues.State;

/// <summary>The dead records below a queue's start in one partition, as a source tells them to a mirror. Later ones are delivered again.</summary>
/// <param name="Start">The queue's start offset at that moment.</param>
/// <param name="Failed">Counts the failed records, also those without a range.</param>
/// <param name="Expired">The same for the expired ones.</param>
/// <param name="Ranges">The newest ranges, in order.</param>
internal sealed record DeadList(long Start, long Failed, long Expired, IReadOnlyList<QueueRange> Ranges)
{
    /// <summary>The most ranges of a group. A link reads them every few seconds.</summary>
    public const int RangesMax = 5000;

    /// <summary>Call it within the partition's lock.</summary>
    public static DeadList Of(QueueState state, long logStart, int rangesMax)
    {
        List<QueueRange> ranges = [];
        foreach (QueueRange range in state.Pages.All(RangeKind.Dead))
        {
            ranges.Add(range);
        }
        return new DeadList(long.MaxValue, state.Dead.Failed, state.Dead.Expired, ranges)
            .Below(Math.Max(state.StartOffset, logStart)).Newest(rangesMax);
    }

    /// <summary>Reads the text of <see cref="ToString"/>. Returns null if it is not sound.</summary>
    public static DeadList? Parse(string text)
    {
        long[] numbers = Array.ConvertAll(
            text.Split(' ', 4 + (3 * RangesMax)), word => long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long n) ? n : -1);
        if (numbers.Length % 3 != 0 || numbers.Contains(-1))
        {
            return null;
        }

        List<QueueRange> ranges = [];
        long end = 0;
        foreach (long[] range in numbers.Skip(3).Chunk(3))
        {
            (long first, long count) = (range[0], range[1]);
            if (first < end || count == 0 || count > Math.Min(numbers[0] - first, QueuePage.Offsets - (first % QueuePage.Offsets)))
            {
                return null;
            }
            ranges.Add(new(first, (int)count, RangeState.Dead) { Key = QueueRange.NoKey, Cause = range[2] == 1 ? RejectCause.Expired : default });
            end = first + count;
        }
        bool countsRanges = numbers[1] >= Count(ranges, isExpired: false) && numbers[2] >= Count(ranges, isExpired: true);
        return countsRanges ? new DeadList(numbers[0], numbers[1], numbers[2], ranges) : null;
    }

    /// <summary>Lowers the start, and leaves out the records from there on.</summary>
    public DeadList Below(long offset)
    {
        List<QueueRange> later = [.. Ranges.Where(range => range.End > offset).Select(range => range.Within(offset, long.MaxValue))];
        return new DeadList(
            Math.Min(Start, offset), Failed - Count(later, isExpired: false), Expired - Count(later, isExpired: true),
            [.. Ranges.Where(range => range.First < offset).Select(range => range.Within(0, offset))]);
    }

    /// <summary>Drops the older ranges, and keeps their counts.</summary>
    public DeadList Newest(int rangesMax) => this with { Ranges = [.. Ranges.TakeLast(rangesMax)] };

    public CopiedDead ToCopy(FailureLatch latch)
    {
        QueuePages pages = new(latch);
        foreach (QueueRange range in Ranges)
        {
            pages.Add(range);
        }
        return new CopiedDead(Failed, Expired, pages.TakeChanges(now: null));
    }

    /// <summary>The start and the two counts. Then each range has its first offset, its count, and 1 if it has expired or else 0.</summary>
    public override string ToString() =>
        string.Join(' ', [Start, Failed, Expired, .. Ranges.SelectMany(range => new[] { range.First, range.Count, IsExpired(range) ? 1 : 0 })]);

    private static bool IsExpired(QueueRange range) => range.Cause == RejectCause.Expired;

    private static long Count(List<QueueRange> ranges, bool isExpired) => ranges.Where(r => IsExpired(r) == isExpired).Sum(r => (long)r.Count);
}
