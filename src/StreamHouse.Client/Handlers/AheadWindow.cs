using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Handlers;

/// <summary>
/// Decides how many records a queue's worker takes beyond its free slots. See <c>docs/internals/client.md</c> for the reasons. Thread-safe.
/// </summary>
internal sealed class AheadWindow(int slots)
{
    /// <summary>A quarter of the locks that a partition grants by default.</summary>
    public const int SizeMax = 500;

    /// <summary>The handlers should have begun all records after this time.</summary>
    public static readonly TimeSpan Work = TimeSpan.FromMilliseconds(25);

    /// <summary>Records that have not begun after this time return to the queue.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    // A crash can use up the first delivery of a waiting record, which must still have a retry.
    private const int DeliveriesMin = 3;

    // The share of the newest record in the mean.
    private const double Weight = 1.0 / 16;

    private readonly Lock _lock = new();
    private double? _meanTicks;
    private int _limit;

    public int Size
    {
        get
        {
            lock (_lock)
            {
                return _meanTicks is { } mean ? (int)Math.Min(_limit, slots * Math.Floor(Work.Ticks / Math.Max(1, mean))) : 0;
            }
        }
    }

    /// <summary>Notes how long a record has occupied its slot.</summary>
    public void Handled(TimeSpan time)
    {
        lock (_lock)
        {
            _meanTicks = double.Lerp(_meanTicks ?? time.Ticks, time.Ticks, Weight);
        }
    }

    /// <summary>Notes the response to a request for <paramref name="free"/> slots and <paramref name="ahead"/> further records.</summary>
    public void Follow(ReceiveResponse response, int free, int ahead, bool mayGrow)
    {
        int surplus = response.Records.Count - free;
        if (!response.GivesBack || response.DeliveriesMax < DeliveriesMin)
        {
            Close();
        }
        else if (surplus < ahead)
        {
            // The queue had no more, so other workers may be idle.
            Limit(surplus / 2);
        }
        else if (mayGrow)
        {
            Limit(Math.Max(slots, 2 * ahead));
        }
    }

    public void Close() => Limit(0);

    private void Limit(int records)
    {
        lock (_lock)
        {
            _limit = Math.Clamp(records, 0, SizeMax);
        }
    }
}
