namespace StreamHouse.Storage.Caching;

/// <summary>Lists the blocks on the disk in the order of their last reads, and chooses those to delete. Thread-safe.</summary>
internal sealed class BlockIndex(DiskCacheOptions options)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<BlockId, LinkedListNode<CachedBlock>> _blocks = [];
    private readonly LinkedList<CachedBlock> _oldestFirst = [];
    private long _bytes;

    /// <summary>The disk space of all blocks.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public bool Contains(BlockId id)
    {
        lock (_lock)
        {
            return _blocks.TryGetValue(id, out LinkedListNode<CachedBlock>? node) && !node.Value.IsBad;
        }
    }

    /// <summary>Finds a block, and notes the read.</summary>
    /// <param name="id">The block.</param>
    /// <param name="now">The time of the read.</param>
    /// <param name="mustTouch">Whether the caller must store the time in the file. That is due 24 times within the longest idle time.</param>
    public CachedBlock? Use(BlockId id, DateTimeOffset now, out bool mustTouch)
    {
        lock (_lock)
        {
            mustTouch = false;
            if (!_blocks.TryGetValue(id, out LinkedListNode<CachedBlock>? node) || node.Value.IsBad)
            {
                return null;
            }
            _oldestFirst.Remove(node);
            _oldestFirst.AddLast(node);
            CachedBlock block = node.Value;
            mustTouch = now - block.TouchedAt >= options.IdleMax / 24;
            (block.ReadAt, block.TouchedAt) = (now, mustTouch ? now : block.TouchedAt);
            return block;
        }
    }

    /// <summary>Adds a block as the newest one, or replaces it.</summary>
    public void Add(BlockId id, DateTimeOffset readAt)
    {
        lock (_lock)
        {
            Remove(id);
            _blocks.Add(id, _oldestFirst.AddLast(new CachedBlock(id) { ReadAt = readAt, TouchedAt = readAt }));
            _bytes += id.DiskBytes;
        }
    }

    /// <summary>Takes back a block whose file could not be deleted. It is hidden, and goes last so that it does not hold up the others.</summary>
    public void Postpone(BlockId id)
    {
        lock (_lock)
        {
            Add(id, DateTimeOffset.MinValue);
            _blocks[id].Value.IsBad = true;
        }
    }

    /// <summary>Hides a block, and makes it the next one to delete.</summary>
    /// <returns>False if the block has left the index since the caller found it. Its file was then deleted or written again.</returns>
    public bool Reject(CachedBlock block)
    {
        lock (_lock)
        {
            return _blocks.TryGetValue(block.Id, out LinkedListNode<CachedBlock>? node) && node.Value == block && Reject(node);
        }
    }

    /// <summary>The objects that have blocks.</summary>
    public HashSet<Guid> ListSegments()
    {
        lock (_lock)
        {
            return [.. _blocks.Keys.Select(id => id.Segment)];
        }
    }

    /// <summary>Rejects all blocks of an object.</summary>
    public void Reject(Guid segment) => Reject([segment]);

    /// <summary>Rejects all blocks of some objects.</summary>
    public void Reject(HashSet<Guid> segments)
    {
        lock (_lock)
        {
            foreach ((BlockId id, LinkedListNode<CachedBlock> node) in _blocks)
            {
                if (segments.Contains(id.Segment))
                {
                    Reject(node);
                }
            }
        }
    }

    /// <summary>Removes a block that is bad, idle, or in the way. The caller deletes its file. Null if there is none.</summary>
    /// <param name="now">The time.</param>
    /// <param name="coming">A block that needs room.</param>
    public BlockId? TakeUnwanted(DateTimeOffset now, BlockId? coming)
    {
        lock (_lock)
        {
            bool isFull = _bytes + (coming?.DiskBytes ?? 0) > options.BytesMax || _blocks.Count + (coming is null ? 0 : 1) > options.BlocksMax;
            if (_oldestFirst.First?.Value is not { } oldest || !(isFull || oldest.IsBad || now - oldest.ReadAt >= options.IdleMax))
            {
                return null;
            }
            Remove(oldest.Id);
            return oldest.Id;
        }
    }

    private bool Reject(LinkedListNode<CachedBlock> node)
    {
        bool wasGood = !node.Value.IsBad;
        node.Value.IsBad = true;
        _oldestFirst.Remove(node);
        _oldestFirst.AddFirst(node);
        return wasGood;
    }

    private void Remove(BlockId id)
    {
        if (_blocks.Remove(id, out LinkedListNode<CachedBlock>? node))
        {
            _oldestFirst.Remove(node);
            _bytes -= id.DiskBytes;
        }
    }
}

/// <summary>An entry of the <see cref="BlockIndex"/>, whose lock guards it.</summary>
internal sealed class CachedBlock(BlockId id)
{
    public BlockId Id => id;

    public DateTimeOffset ReadAt { get; set; }

    /// <summary>The time of the last read that the file has stored.</summary>
    public DateTimeOffset TouchedAt { get; set; }

    public bool IsBad { get; set; }
}
