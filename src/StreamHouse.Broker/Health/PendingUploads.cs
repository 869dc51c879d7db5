namespace StreamHouse.Broker.Health;

/// <summary>
/// The uploads that are not stored yet. A store may retry a request for minutes before it reports a failure, so the engine measures for itself how
/// long an upload stands still. Safe for concurrent use.
/// </summary>
internal sealed class PendingUploads(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly List<Upload> _pending = [];

    /// <summary>The earliest last progress of all pending uploads, as a timestamp of the clock. Null if none is pending.</summary>
    public long? StillSince
    {
        get
        {
            lock (_lock)
            {
                return _pending.Count == 0 ? null : _pending.Min(static upload => upload.MovedAt);
            }
        }
    }

    /// <summary>Whether the store was too full for the last attempt of an upload.</summary>
    public bool LackRoom
    {
        get
        {
            lock (_lock)
            {
                return _pending.Exists(static upload => upload.LacksRoom);
            }
        }
    }

    /// <summary>Begins an upload. It includes all its attempts and copies, and is pending until it is disposed.</summary>
    public Upload Begin(long bytes)
    {
        Upload upload = new(this, bytes, clock);
        lock (_lock)
        {
            _pending.Add(upload);
        }
        return upload;
    }

    /// <summary>One upload.</summary>
    internal sealed class Upload(PendingUploads all, long bytes, TimeProvider clock) : IProgress<long>, IDisposable
    {
        /// <summary>An upload that has sent its size this often makes no more progress. Its attempts move, but do not arrive.</summary>
        private const int RoundsMax = 3;

        /// <summary>The buffers of a connection fill within this time. An attempt that sends for longer has a receiver.</summary>
        private static readonly TimeSpan FillingMax = TimeSpan.FromSeconds(1);

        private readonly Lock _lock = new();
        private long _sent;
        private long? _sendingSince;
        private long _movedAt = clock.GetTimestamp();

        public bool LacksRoom { get; set; }

        /// <summary>When it began or last made progress.</summary>
        public long MovedAt => Volatile.Read(ref _movedAt);

        /// <summary>
        /// Notes sent bytes, or with 0 that another attempt begins. Every attempt fills the buffers of a dead connection again. So bytes beyond the
        /// upload's size count as progress only if their attempt keeps sending.
        /// </summary>
        public void Report(long value)
        {
            lock (_lock)
            {
                if (value == 0)
                {
                    _sendingSince = null;
                    return;
                }
                long now = clock.GetTimestamp();
                _sendingSince ??= now;
                if (_sent < bytes || (_sent < RoundsMax * bytes && clock.GetElapsedTime(_sendingSince.Value, now) >= FillingMax))
                {
                    Volatile.Write(ref _movedAt, now);
                }
                _sent += value;
            }
        }

        public void Dispose()
        {
            lock (all._lock)
            {
                all._pending.Remove(this);
            }
        }
    }
}
