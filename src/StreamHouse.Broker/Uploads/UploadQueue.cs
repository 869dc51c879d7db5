namespace StreamHouse.Broker.Uploads;

/// <summary>Partitions with data to upload, and the time of the next upload. Thread-safe.</summary>
internal sealed class UploadQueue<TPartition>(UploadOptions options, PutTimes times, TimeProvider clock)
{
    // Number of uploads for Hurry that may begin although InFlightMax others are in flight.
    private const int HurriedMax = 4;

    // To make up for one extra PUT, the next ten uploads each wait a tenth longer. Skipping one upload would raise the latency's p99.
    private const int IntervalsPerExtraPut = 10;
    private const int LongIntervalsMax = 1000;

    private readonly Lock _lock = new();
    private readonly TimeSpan _startInterval = options.PerSecondMax == 0 ? TimeSpan.Zero : TimeSpan.FromSeconds(1) / options.PerSecondMax;
    private List<TPartition> _hurried = [];
    private List<TPartition> _ready = [];
    private HashSet<TPartition> _known = [];
    private long _bytes;
    private long _oldest;
    private long? _lastTaken;
    private long? _lastEnd;
    private bool _flush;
    private int _longIntervals;
    private long _dueBytes = options.FlushBytes;

    /// <summary>Whether no partition waits for an upload.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_lock)
            {
                return _ready.Count == 0 && _hurried.Count == 0;
            }
        }
    }

    /// <summary>The bytes that wait for an upload.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Notes that a partition has new data.</summary>
    /// <returns>Whether the uploader must check again when the next upload is due.</returns>
    public bool Add(TPartition partition, int bytes)
    {
        lock (_lock)
        {
            bool first = _ready.Count == 0;
            if (first)
            {
                _oldest = clock.GetTimestamp();
            }
            if (_known.Add(partition))
            {
                _ready.Add(partition);
            }
            bool below = _bytes < _dueBytes;
            _bytes += bytes;
            return first || (below && _bytes >= _dueBytes);
        }
    }

    /// <summary>Makes all data due immediately.</summary>
    public void Flush()
    {
        lock (_lock)
        {
            _flush = true;
        }
    }

    /// <summary>Does the same if at least this many bytes wait. Returns whether the data is due.</summary>
    public bool FlushFrom(int bytes)
    {
        lock (_lock)
        {
            return _flush |= _bytes >= bytes;
        }
    }

    /// <summary>Makes the data of some partitions due immediately, in an upload of its own.</summary>
    public void Hurry(IEnumerable<TPartition> partitions)
    {
        lock (_lock)
        {
            _hurried.AddRange(partitions);
        }
    }

    /// <summary>Time until the next upload. Zero means now. Infinite means that it waits for data, or for the end of another upload.</summary>
    /// <param name="inFlight">The number of uploads in flight.</param>
    public TimeSpan UntilDue(int inFlight)
    {
        lock (_lock)
        {
            if (_hurried.Count > 0 && inFlight < Math.Min(options.InFlightMax + HurriedMax, UploadOptions.InFlightLimit))
            {
                return TimeSpan.Zero;
            }
            if (_ready.Count == 0 || inFlight >= options.InFlightMax)
            {
                return Timeout.InfiniteTimeSpan;
            }
            if (_flush || _bytes >= _dueBytes)
            {
                return TimeSpan.Zero;
            }
            TimeSpan left = inFlight == 0 && options.FlushWhenIdle ? LeftOf(times.ReactionTime, _lastEnd) : LeftOf(options.FlushInterval, _oldest);
            TimeSpan pause = LeftOf(_longIntervals > 0 ? _startInterval + (_startInterval / IntervalsPerExtraPut) : _startInterval, _lastTaken);
            return left > pause ? left : pause;
        }
    }

    private TimeSpan LeftOf(TimeSpan time, long? since)
    {
        TimeSpan left = since is { } start ? time - clock.GetElapsedTime(start) : TimeSpan.Zero;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>Lets the next upload begin up to a quarter sooner. Evenly loaded leaders would otherwise write to the same disks at once.</summary>
    public void Vary(IRandomSource random)
    {
        lock (_lock)
        {
            _dueBytes = (long)(options.FlushBytes * (1 - (random.NextDouble() / 4)));
        }
    }

    /// <summary>Notes that an upload has ended.</summary>
    public void NoteEnd()
    {
        lock (_lock)
        {
            _lastEnd = clock.GetTimestamp();
        }
    }

    /// <summary>Counts PUTs that are not uploads towards <see cref="UploadOptions.PerSecondMax"/>.</summary>
    public void NoteExtraPuts(int count)
    {
        lock (_lock)
        {
            AddLongIntervals(count);
        }
    }

    private void AddLongIntervals(int puts) => _longIntervals = Math.Min(LongIntervalsMax, _longIntervals + (puts * IntervalsPerExtraPut));

    /// <summary>Removes and returns the partitions of the next upload.</summary>
    public DueData<TPartition> Take()
    {
        lock (_lock)
        {
            DueData<TPartition> taken;
            if (_hurried.Count > 0)
            {
                // They may also be in _ready. The next upload then finds no new data in them.
                taken = new DueData<TPartition>(_hurried, 0, 0, IsFlush: true, IsHurried: true);
                _hurried = [];
                return taken;
            }
            taken = new DueData<TPartition>(_ready, _bytes, _oldest, _flush, IsHurried: false);
            _lastTaken = clock.GetTimestamp();
            _longIntervals = Math.Max(0, _longIntervals - 1);
            AddLongIntervals(times.TakeRepeats());
            _ready = [];
            _known = [];
            _bytes = 0;
            _flush = false;
            return taken;
        }
    }

    /// <summary>Returns partitions whose data did not fit into one upload. They come first in the next one.</summary>
    /// <param name="taken">What <see cref="Take"/> returned.</param>
    /// <param name="left">Partitions of it with data left.</param>
    /// <param name="bytesUploaded">The bytes that did fit.</param>
    public void PutBack(in DueData<TPartition> taken, List<TPartition> left, long bytesUploaded)
    {
        lock (_lock)
        {
            if (taken.IsHurried)
            {
                _hurried.InsertRange(0, left);
                return;
            }
            _known = [.. left];
            foreach (TPartition partition in _ready)
            {
                if (_known.Add(partition))
                {
                    left.Add(partition);
                }
            }
            _ready = left;
            _bytes += Math.Max(0, taken.Bytes - bytesUploaded);
            _oldest = taken.Oldest;
            _flush |= taken.IsFlush;
        }
    }
}

/// <summary>The partitions of one upload.</summary>
/// <param name="Partitions">The partitions, the longest waiting first.</param>
/// <param name="Bytes">Their data in bytes.</param>
/// <param name="Oldest">When the oldest data was noted, as a timestamp of the clock.</param>
/// <param name="IsFlush">Whether all of it is due, whatever its size and age.</param>
/// <param name="IsHurried">Whether they are here because of <see cref="UploadQueue{TPartition}.Hurry"/>.</param>
internal readonly record struct DueData<TPartition>(
    IReadOnlyList<TPartition> Partitions, long Bytes, long Oldest, bool IsFlush, bool IsHurried);
