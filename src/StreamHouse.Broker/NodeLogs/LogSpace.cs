namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// Keeps account of the log's files: their order, the space promised to appends, and the data that is not tiered yet. Does no I/O. Thread-safe.
/// </summary>
internal sealed class LogSpace
{
    private readonly Lock _gate = new();
    private readonly List<LogFileInUse> _files;
    private readonly HashSet<long> _dropped = [];
    private LogFileInUse? _next;
    private LogFileInUse? _retiring;
    private long _promised;
    private int _promises;
    private int _largestPromise;
    private bool _refused;
    private bool _hasRecords = true;
    private long _erasedThrough;

    /// <param name="files">Oldest first. The last one is the active file.</param>
    public LogSpace(List<LogFileInUse> files)
    {
        _files = files;
        Active = files[^1];
    }

    /// <summary>The file that the writer appends to. Only the writer changes it.</summary>
    public LogFileInUse Active { get; private set; }

    /// <summary>The last attempt to create a file failed for lack of disk space.</summary>
    public bool Full { get; set; }

    /// <summary>The disk is full, and the last append did not fit into the present files.</summary>
    public bool IsExhausted => Full && Volatile.Read(ref _refused);

    /// <summary>Whether a file that <see cref="BeginErasure"/> has marked still takes frames.</summary>
    public bool WritesToErased => IsErased(Active.Header);

    /// <summary>The promised space, in bytes.</summary>
    public long Promised => Volatile.Read(ref _promised);

    /// <summary>Number of files with data or ready for data.</summary>
    public int Files
    {
        get
        {
            lock (_gate)
            {
                return _files.Count + (_next is null ? 0 : 1);
            }
        }
    }

    /// <summary>Reserved size of these <see cref="Files"/>, in bytes.</summary>
    public long Bytes
    {
        get
        {
            lock (_gate)
            {
                long bytes = _next?.Header.Length ?? 0;
                foreach (LogFileInUse file in _files)
                {
                    bytes += file.Header.Length;
                }
                return bytes;
            }
        }
    }

    /// <summary>
    /// Promises space for a batch, as much as it takes alone in a frame. Batches may be written in another order than they were admitted, so the
    /// end of the active file can stay unused. The unused part is smaller than the largest promised batch, so that much is set aside too.
    /// </summary>
    /// <param name="batchBytes">Size of the batch.</param>
    /// <param name="promise">False to ask only, without a promise.</param>
    public NodeLogAdmission Admit(int batchBytes, bool promise = true)
    {
        int bytes = LogLayout.FrameBytesAlone(batchBytes);
        lock (_gate)
        {
            int largest = Math.Max(_largestPromise, bytes);
            long wanted = _promised + bytes;
            if (!Fits(wanted, largest))
            {
                _refused = true;
                return Full ? NodeLogAdmission.NoSpace : NodeLogAdmission.Wait;
            }
            if (!promise)
            {
                return NodeLogAdmission.Admitted;
            }
            _promised = wanted;
            _promises++;
            _largestPromise = largest;
            return NodeLogAdmission.Admitted;
        }
    }

    /// <summary>Withdraws the promise for a batch.</summary>
    public void Cancel(int batchBytes)
    {
        lock (_gate)
        {
            _promised -= LogLayout.FrameBytesAlone(batchBytes);
            _largestPromise = --_promises == 0 ? 0 : _largestPromise;
        }
    }

    /// <summary>Takes one block for an empty frame. Returns false if promised batches may need it, or if the file is full.</summary>
    public bool TryUseBlock(out int offset)
    {
        lock (_gate)
        {
            offset = Active.Used;
            if ((_promises > 0 && !Fits(_promised + LogLayout.BlockBytes, _largestPromise)) || offset + LogLayout.BlockBytes > Active.Header.Length)
            {
                return false;
            }
            Active.Used += LogLayout.BlockBytes;
            return true;
        }
    }

    /// <summary>
    /// Takes the space of a frame, settles the promises of its batches, and pins the file until they are tiered.
    /// Returns true if an append was refused since the last time this or <see cref="Add"/> returned true. It can then be retried.
    /// </summary>
    public bool Use(int frameBytes, List<NodeLogEntry> entries, int first, int count)
    {
        lock (_gate)
        {
            Active.Used += frameBytes;
            _hasRecords = true;
            for (int i = first; i < first + count; i++)
            {
                NodeLogEntry entry = entries[i];
                _promised -= LogLayout.FrameBytesAlone(entry.Batch.Length);
                Active.Groups.Add(entry.Group);
                if (!_dropped.Contains(entry.Group))
                {
                    Active.Pins[entry.Group] = entry.BaseOffset + entry.Count;
                }
            }
            _promises -= count;
            if (_promises == 0)
            {
                _largestPromise = 0;
            }
            return TakeRefused();
        }
    }

    /// <summary>Makes the next file the active one. Returns false if no file is ready.</summary>
    public bool TryRollOver()
    {
        lock (_gate)
        {
            if (_next is null)
            {
                return false;
            }
            _files.Add(_next);
            Active = _next;
            _next = null;
            return true;
        }
    }

    /// <summary>
    /// Marks all files for deletion instead of reuse, because a reused file keeps old records behind its new frames. Returns false if no batch
    /// was written since the last time, or if the disk may have no room for new files.
    /// </summary>
    public bool BeginErasure()
    {
        lock (_gate)
        {
            if (!_hasRecords || Full)
            {
                return false;
            }

            // The next file may be in preparation.
            (_hasRecords, _erasedThrough) = (false, Active.Header.Sequence + 1);
            return true;
        }
    }

    public bool IsErased(in LogFileHeader file) => file.Sequence <= Volatile.Read(ref _erasedThrough);

    /// <summary>Ends a marked active file early, unless batches were promised its space. Only the writer calls it.</summary>
    public bool TryLeaveErased()
    {
        lock (_gate)
        {
            return WritesToErased && _promises == 0 && !Full && TryRollOver();
        }
    }

    /// <summary>Returns the header values of the file to prepare now. Null if one is ready or the limit is reached.</summary>
    public (long Sequence, long Start)? WantedFile(int filesMax)
    {
        lock (_gate)
        {
            LogFileHeader last = _files[^1].Header;
            return _next is null && _files.Count < filesMax ? (last.Sequence + 1, last.End) : null;
        }
    }

    /// <summary>Returns true if the limit allows no further file and none is ready.</summary>
    public bool IsAtLimit(int filesMax)
    {
        lock (_gate)
        {
            return _next is null && _files.Count >= filesMax;
        }
    }

    /// <summary>Adds a prepared file. Returns true if an append was refused and can be retried.</summary>
    public bool Add(LogFileInUse next)
    {
        lock (_gate)
        {
            _next = next;
            return TakeRefused();
        }
    }

    /// <summary>Unpins the group's batches below an offset, because they are tiered. Returns true if the oldest file is free.</summary>
    /// <param name="endOffset"><see cref="long.MaxValue"/> if the topic is deleted. Waiting batches of the group then pin no file either.</param>
    public bool MarkTiered(long group, long endOffset)
    {
        lock (_gate)
        {
            if (endOffset == long.MaxValue)
            {
                _dropped.Add(group);
            }
            foreach (LogFileInUse file in _files)
            {
                if (file.Pins.TryGetValue(group, out long end) && end <= endOffset)
                {
                    file.Pins.Remove(group);
                }
            }
            return OldestIsFree;
        }
    }

    /// <summary>Forgets a group of a deleted topic. No batch of it may follow.</summary>
    public void Forget(long group)
    {
        lock (_gate)
        {
            _dropped.Remove(group);
        }
    }

    /// <summary>Whether a recovery could meet a batch of a group that gets no further appends.</summary>
    public bool MayHold(long group)
    {
        lock (_gate)
        {
            return _dropped.Contains(group) || _retiring?.Groups.Contains(group) == true || _files.Exists(file => file.Groups.Contains(group));
        }
    }

    /// <summary>
    /// Removes the oldest file if no data pins it. Only the oldest one: file numbers stay consecutive, so that recovery notices a missing file.
    /// The caller retires it before the next call.
    /// </summary>
    public LogFileInUse? TakeFree()
    {
        lock (_gate)
        {
            _retiring = OldestIsFree ? _files[0] : null;
            if (_retiring is not null)
            {
                _files.RemoveAt(0);
            }
            return _retiring;
        }
    }

    /// <summary>All open files.</summary>
    public IReadOnlyList<LogFileInUse> All()
    {
        lock (_gate)
        {
            return _next is null ? [.. _files] : [.. _files, _next];
        }
    }

    private bool Fits(long wanted, int largest) =>
        wanted <= Active.Room || (_next is not null && wanted <= Math.Max(0, Active.Room - largest) + _next.Room);

    private bool TakeRefused()
    {
        bool refused = _refused;
        _refused = false;
        return refused;
    }

    private bool OldestIsFree => _files.Count > 1 && _files[0].Pins.Count == 0;
}
