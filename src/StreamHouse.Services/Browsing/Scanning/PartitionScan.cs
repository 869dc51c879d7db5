using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>Finds the next matches in one partition, from either end of a range. It keeps only their offsets, and at most a page of them.</summary>
internal sealed class PartitionScan(int partition, OffsetRange range, bool isBackward, RecordFilter filter, int limit)
{
    private const long WindowMax = 1L << 40;

    private readonly Queue<(long Offset, long Timestamp)> _matches = [];
    private OffsetRange _unread = range;
    private long _window = 1;
    private int _chunkBytes = 16 * 1024;
    private long? _reachedMs;
    private bool _hasDropped;

    public int Partition => partition;

    public bool HasMatch => _matches.Count > 0;

    public bool IsDone => !HasMatch && _unread.Count == 0;

    /// <summary>The scan with the lowest rank has the record that comes next, or must read on to find out.</summary>
    public long Rank => (HasMatch ? _matches.Peek().Timestamp : _reachedMs) is { } ms ? (isBackward ? ~ms : ms) : long.MinValue;

    /// <summary>The remaining offsets, including those of queued matches.</summary>
    public OffsetRange Left => HasMatch ? LeftFrom(_matches.Peek().Offset) : _unread;

    /// <summary>Returns the remaining offsets, beginning with the match at an offset.</summary>
    public OffsetRange LeftFrom(long offset) => isBackward ? _unread with { To = offset + 1 } : _unread with { From = offset };

    public long Take() => _matches.Dequeue().Offset;

    /// <summary>Reads one chunk. Call it only if no match is waiting. Chunks begin small, because a page may need few records.</summary>
    public async ValueTask ReadOnAsync(ChunkReader reader)
    {
        if (isBackward)
        {
            await ReadBackwardAsync(reader);
        }
        else
        {
            _unread = _unread with { From = (await ReadAsync(reader, _unread.From, _unread, VisitForward)).Next };
        }
        _chunkBytes = Math.Min(4 * _chunkBytes, ChunkReader.BytesMax);
    }

    // A log can only be read forward. So this reads a window at the end of the range, and reverses its matches.
    private async ValueTask ReadBackwardAsync(ChunkReader reader)
    {
        _hasDropped = false;
        long? reachedBefore = _reachedMs;
        _reachedMs = null;
        Chunk read = await ReadAsync(reader, Math.Max(_unread.From, _unread.To - _window), _unread, VisitBackward);
        while (read.Next < _unread.To && read.Bytes < 8 * ChunkReader.BytesMax && read.Time < 8 * ChunkReader.Time)
        {
            Chunk more = await ReadAsync(reader, read.Next, _unread with { From = read.Next }, VisitBackward);
            read = new Chunk(read.First, more.Next, read.Bytes + more.Bytes, read.Time + more.Time);
        }
        if (read.Next < _unread.To)
        {
            // The records are far larger or slower than those before. Try again with a smaller window.
            (_window, _reachedMs) = (Math.Max(1, Math.Min(_window / 2, read.Next - read.First)), reachedBefore);
            _matches.Clear();
            return;
        }
        double growth = Math.Min(0.8 * _chunkBytes / read.Bytes, ChunkReader.Time / read.Time);
        _window = (long)Math.Clamp((read.Next - read.First) * Math.Min(16, growth), 1, WindowMax);
        _unread = _unread with { To = _hasDropped ? _matches.Peek().Offset : read.First };
        _reachedMs = _hasDropped ? _matches.Peek().Timestamp : _reachedMs ?? reachedBefore;
        (long, long)[] ascending = [.. _matches];
        _matches.Clear();
        for (int i = ascending.Length - 1; i >= 0; i--)
        {
            _matches.Enqueue(ascending[i]);
        }
    }

    private async ValueTask<Chunk> ReadAsync(ChunkReader reader, long offset, OffsetRange visited, RecordVisitor visit) =>
        await reader.ReadAsync(partition, offset, visited, _chunkBytes, visit) is var chunk && chunk.Next > offset
            ? chunk
            : throw new BrokerException(BrokerErrorCode.Overloaded, $"Offset {offset} of partition {partition} cannot be read yet. Try again.");

    private bool VisitForward(in Record record)
    {
        _reachedMs = record.Timestamp;
        if (filter.Matches(record))
        {
            _matches.Enqueue((record.Offset, record.Timestamp));
        }
        return _matches.Count < limit;
    }

    private bool VisitBackward(in Record record)
    {
        _reachedMs ??= record.Timestamp;
        if (filter.Matches(record))
        {
            _hasDropped |= _matches.Count == limit && _matches.TryDequeue(out _);
            _matches.Enqueue((record.Offset, record.Timestamp));
        }
        return true;
    }
}
