using System.Runtime.InteropServices;

namespace StreamHouse.Broker.Queues.State;

/// <summary>The ranges of 512 offsets, in order. <see cref="QueuePages"/> keeps its properties.</summary>
internal sealed class QueuePage(long number)
{
    public const int Offsets = 512;

    public long Number => number;

    public List<QueueRange> Ranges { get; } = new(1);

    public Span<QueueRange> Span => CollectionsMarshal.AsSpan(Ranges);

    /// <summary>A bit for each kind of range that it may have.</summary>
    public int Kinds { get; set; }

    /// <summary>None of its ranges becomes due earlier.</summary>
    public long NextDue { get; set; } = long.MaxValue;

    /// <summary>None of its locks ends earlier.</summary>
    public long NextExpiry { get; set; } = long.MaxValue;

    /// <summary>Whether it differs from its row.</summary>
    public bool HasChanged { get; set; }

    /// <summary>Returns the index of the first range that ends after an offset.</summary>
    public int IndexOf(long offset)
    {
        Span<QueueRange> ranges = Span;
        (int low, int high) = (0, ranges.Length);
        while (low < high)
        {
            int middle = (low + high) >> 1;
            (low, high) = ranges[middle].End <= offset ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public QueueRange? Find(RangeKind kind, long first, long end)
    {
        Span<QueueRange> ranges = Span;
        for (int i = IndexOf(first); i < ranges.Length && ranges[i].First < end; i++)
        {
            if (ranges[i].MayBe(kind) && (ranges[i].Kinds & QueueRange.Bit(kind)) != 0)
            {
                return ranges[i].Within(first, end);
            }
        }
        return null;
    }
}
