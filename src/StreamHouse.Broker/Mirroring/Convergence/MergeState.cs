using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Mirroring.Convergence;

/// <summary>
/// The keys of an active-active partition, as of the end of its log. A merge changes nothing: <see cref="Commit"/> does, once the records have their
/// offsets. The writer's merge lock guards the methods. Any thread may use the properties and <see cref="Release"/>.
/// </summary>
/// <param name="topic">The topic.</param>
/// <param name="partition">The partition's number.</param>
/// <param name="replica">The replica id of local writes.</param>
/// <param name="memory">Counts the state.</param>
/// <param name="decompressedBytesMax">The limit for the records of a batch.</param>
/// <param name="latch">The latch of the engine.</param>
internal sealed class MergeState(
    TopicDescription topic, int partition, long replica, MergeMemory memory, int decompressedBytesMax, FailureLatch latch)
{
    // The dictionary's entry, and the heads of two arrays.
    private const int KeyOverheadBytes = 96;
    private const int RemoteBatchBytes = 256 << 10;
    private const int TicksPerMsShift = 16;

    // A state from another region must leave room for all later writes, or the next leader could not read their headers.
    private const long RemoteAheadMsMax = 100 * 365 * TimeSpan.MillisecondsPerDay;
    private const int RemoteReplicasMax = MergeHeader.ReplicasMax / 2;

    // Each leader may add a provisional id to a key while a region is away. They must never fill its vector.
    private const int ProvisionalReplicasMax = RemoteReplicasMax / 2;
    private const long NotHeld = long.MinValue;

    private readonly MergeKind _kind = topic.Config.Merge;
    private readonly Dictionary<byte[], KeyEntry> _keys = new(KeyComparer.Instance);
    private long _seenClock;
    private long _bytes;
    private long _conflicts;
    private long _provisional;
    private long _heldSince = NotHeld;
    private (long Offset, byte[]? Header) _loaded;
    private volatile LoggedState? _last;
    private volatile int _tombstones;
    private volatile bool _isOutdated;
    private volatile bool _isReleased;

    /// <summary>Whether a key is deleted, and not forgotten yet.</summary>
    public bool HasTombstones => _tombstones > 0;

    /// <summary>The records of other regions that were concurrent with their key's state.</summary>
    public long Conflicts => Volatile.Read(ref _conflicts);

    /// <summary>Whether the topic must join again, so that local writes are refused.</summary>
    public bool IsOutdated
    {
        get => _isOutdated;
        set => _isOutdated = value;
    }

    /// <summary>Since when local writes wait, as a timestamp. Null if they do not.</summary>
    public long? HeldSince => Volatile.Read(ref _heldSince) is not NotHeld and long since ? since : null;

    /// <summary>The last record of the log. Null if it has none.</summary>
    public LoggedState? Last => _last ?? (_loaded.Header is null ? null : new LoggedState(_loaded.Offset, _loaded.Header));

    /// <summary>Holds local writes. After <see cref="EndHold"/> they use another id. Call it while no other thread knows this state.</summary>
    public void Doubt(long provisional, long now) => (_provisional, _heldSince) = (provisional, now);

    public void EndHold() => Volatile.Write(ref _heldSince, NotHeld);

    /// <summary>Gives local writes an id under which this state lacks no write.</summary>
    public void Confirm(long id)
    {
        Invariant.Check(id != 0, "A replica id is never 0.", latch);
        replica = id;
        Volatile.Write(ref _provisional, 0);
        EndHold();
    }

    /// <summary>Applies a stored record, while no other thread knows this state.</summary>
    /// <exception cref="BrokerException">The record is no merged state.</exception>
    public void Load(scoped in Record record)
    {
        _ = Decode(record, out ReadOnlySpan<byte> header, out long seenClock);
        _seenClock = Math.Max(_seenClock, seenClock);
        _loaded = (record.Offset, header.ToArray());
        Put(record.Key.Span.ToArray(), new KeyEntry(_loaded.Header, record.IsValueNull ? record.Offset : -1));
    }

    /// <summary>Turns each record of a producer into its key's next state.</summary>
    /// <exception cref="BrokerException">The batch is refused.</exception>
    public MergedBatch MergeLocal(in RecordBatchView batch, TopicConfig config, long nowMs)
    {
        if (IsOutdated)
        {
            throw new BrokerException(
                BrokerErrorCode.TopicReadOnly,
                $"'{topic.Name}' was restored from an old copy. Delete it and create it again, and the other regions fill it.");
        }
        using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
        RecordReader records = reader.Open(batch.Bytes);
        long provisional = Volatile.Read(ref _provisional);
        MergedBatch merged = new(_seenClock, decompressedBytesMax);
        try
        {
            while (records.MoveNext())
            {
                merged.SeenClock = Math.Max(merged.SeenClock + 1, nowMs << TicksPerMsShift);
                KeyState state = Write(records.Current, merged, new Dot(merged.SeenClock, replica), provisional);
                if (merged.Add(records.Current, _kind, state) > config.MaxMessageBytes && Grows(records.Current.Key.Span, merged))
                {
                    throw new BrokerException(
                        BrokerErrorCode.BatchTooLarge,
                        $"With this write, a key's state exceeds the topic's max.message.bytes of {config.MaxMessageBytes}.");
                }
            }
            return memory.Bytes < memory.BytesMax || GrowthOf(merged) <= 0 ? merged : throw new BrokerException(
                BrokerErrorCode.NoSpace,
                $"The keys of active-active topics take {memory.Bytes} bytes of memory, so they must not grow. Raise Regions:StateBytesMax.");
        }
        catch
        {
            merged.Dispose();
            throw;
        }
    }

    /// <summary>Joins records of another region with their keys' states, until the result is large enough for a batch.</summary>
    /// <exception cref="BrokerException">A record is no merged state.</exception>
    public MergedBatch MergeRemote(scoped ref RecordReader records, ref long position, long nowMs, out bool hasMore)
    {
        MergedBatch merged = new(_seenClock, decompressedBytesMax);
        try
        {
            do
            {
                hasMore = records.Read();
            }
            while (hasMore && Join(records.Current, merged, ref position, nowMs));
            return records.Error == RecordBatchError.None
                ? merged
                : throw new BrokerException(BrokerErrorCode.InvalidRecord, RecordFormatException.Describe(records.Error));
        }
        catch
        {
            merged.Dispose();
            throw;
        }
    }

    /// <summary>Applies a batch whose last record has the offset before <paramref name="endOffset"/>.</summary>
    public void Commit(MergedBatch merged, long endOffset)
    {
        foreach ((byte[] key, KeyEntry entry) in merged.Changes)
        {
            Put(key, entry.TombstoneAt < 0 ? entry : entry with { TombstoneAt = endOffset - merged.Count + entry.TombstoneAt });
        }
        foreach ((byte[] key, byte[] header) in merged.Unwritten)
        {
            Put(key, _keys[key] with { Header = header });
        }
        Invariant.Check(merged.SeenClock >= _seenClock, "The clock of a partition never falls.", latch);
        (_seenClock, _last) = (merged.SeenClock, merged.LastHeader is { } last ? new LoggedState(endOffset - 1, last) : _last);
        Interlocked.Add(ref _conflicts, merged.Conflicts);
    }

    /// <summary>Forgets the keys whose tombstones are below an offset.</summary>
    public void ForgetTombstones(long belowOffset)
    {
        foreach ((byte[] key, KeyEntry entry) in _keys)
        {
            if (entry.TombstoneAt >= 0 && entry.TombstoneAt < belowOffset && _keys.Remove(key))
            {
                _tombstones--;
                Count(-SizeOf(key, entry));
            }
        }
    }

    /// <summary>Stops counting this state. Call it when the partition is closed.</summary>
    public void Release()
    {
        _isReleased = true;
        memory.Add(-Interlocked.Exchange(ref _bytes, 0));
    }

    private static long SizeOf(byte[] key, KeyEntry entry) => key.Length + entry.Header.Length + KeyOverheadBytes;

    private KeyState Write(scoped in Record record, MergedBatch merged, Dot dot, long provisional)
    {
        int home = KeyPartitioner.PartitionOf(record.Key.Span, topic.Partitions, topic.Config.Partitioner);
        if (home != partition)
        {
            throw Invalid(
                $"has a key that belongs in partition {home}, not in {partition}. The topic maps keys with {topic.Config[TopicConfig.PartitionerName]}. "
                + "Give the producer that partitioner: librdkafka calls murmur2 'murmur2_random', and crc32 'consistent_random'.");
        }
        if (MergeHeader.TryFind(record, out _))
        {
            throw Invalid($"has the header '{MergeHeader.Name}'. Only the server writes it. Remove it from records that you copy.");
        }
        KeyState state = Find(record.Key.Span, merged);
        dot = provisional != 0 && state.Vector.Length < ProvisionalReplicasMax ? dot with { Replica = provisional } : dot;
        try
        {
            return _kind switch
            {
                MergeKind.Counter => MergeValues.TryReadDifference(record.Value.Span, out long difference)
                    ? state.Write(dot, difference)
                    : throw Invalid("is no whole number of 64 bits, such as 5 or -2. A counter takes nothing else, and cannot be deleted."),
                MergeKind.Set => state.Write(
                    dot, change: MergeValues.ReadChange(record.Value.Span)
                        ?? throw Invalid("""is not {"add":[…],"remove":[…]} with strings. A set takes nothing else, and cannot be deleted.""")),
                _ => state.Write(dot),
            };
        }
        catch (OverflowException)
        {
            throw Invalid("would give this region's share of the counter more than 64 bits.");
        }

        BrokerException Invalid(string problem) => new(BrokerErrorCode.InvalidRecord, $"Record {merged.Count} of the batch {problem}");
    }

    // Returns whether the batch has room for more.
    private bool Join(scoped in Record record, MergedBatch merged, ref long position, long nowMs)
    {
        if (record.Offset < position)
        {
            return true;
        }
        position = record.Offset + 1;
        KeyState theirs = Decode(record, out _, out _);
        KeyState mine = Find(record.Key.Span, merged);
        if (mine.Covers(theirs))
        {
            return true;
        }
        merged.Conflicts += theirs.Covers(mine) ? 0 : 1;
        merged.SeenClock = Math.Max(merged.SeenClock, theirs.Last.Clock);
        KeyState joined = mine.Join(theirs);
        if ((theirs.Last.Clock >> TicksPerMsShift) - nowMs > RemoteAheadMsMax || joined.Vector.Length > RemoteReplicasMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRecord,
                $"The record at offset {record.Offset} is over 100 years ahead, or gives its key more than {RemoteReplicasMax} replicas.");
        }
        if (_kind == MergeKind.Lww && joined.Last == mine.Last)
        {
            merged.Unwritten[record.Key.Span.ToArray()] = MergeHeader.Encode(_kind, merged.SeenClock, joined);
            return true;
        }
        merged.Add(record, _kind, joined);
        return merged.Bytes < RemoteBatchBytes;
    }

    private KeyState Decode(scoped in Record record, out ReadOnlySpan<byte> header, out long seenClock)
    {
        seenClock = 0;
        return MergeHeader.TryFind(record, out header) && !record.IsKeyNull && MergeHeader.Decode(header, _kind, out seenClock) is { } state
            ? state
            : throw new BrokerException(
                BrokerErrorCode.InvalidRecord, $"The record at offset {record.Offset} has no valid header '{MergeHeader.Name}'.");
    }

    private KeyState Find(ReadOnlySpan<byte> key, MergedBatch merged)
    {
        if (!merged.Unwritten.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out byte[]? header))
        {
            header = merged.Changes.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out KeyEntry entry)
                || _keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out entry) ? entry.Header : null;
        }
        return header is null ? KeyState.Empty : MergeHeader.Decode(header, _kind, out _)!;
    }

    // Other regions can make a set too large. It must still be able to shrink.
    private bool Grows(ReadOnlySpan<byte> key, MergedBatch merged) => _kind == MergeKind.Set
        && merged.Changes.GetAlternateLookup<ReadOnlySpan<byte>>()[key].Header.Length
            > (_keys.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out KeyEntry before) ? before.Header.Length : 0);

    // A tombstone is the only way to free a key, so it does not count.
    private long GrowthOf(MergedBatch merged)
    {
        long growth = 0;
        foreach ((byte[] key, KeyEntry entry) in merged.Changes)
        {
            growth += !_keys.TryGetValue(key, out KeyEntry before) ? SizeOf(key, entry)
                : entry.TombstoneAt < 0 ? entry.Header.Length - before.Header.Length
                : 0;
        }
        return growth;
    }

    private void Put(byte[] key, KeyEntry entry)
    {
        bool isKnown = _keys.TryGetValue(key, out KeyEntry before);
        _keys[key] = entry;
        _tombstones += (entry.TombstoneAt >= 0 ? 1 : 0) - (isKnown && before.TombstoneAt >= 0 ? 1 : 0);
        Count(SizeOf(key, entry) - (isKnown ? SizeOf(key, before) : 0));
    }

    private void Count(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        memory.Add(bytes);

        // The partition can close between a batch's offsets and its commit here.
        if (_isReleased)
        {
            Release();
        }
    }
}
