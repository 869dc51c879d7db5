namespace StreamHouse.Broker.Segments;

/// <summary>
/// The blocks whose bytes have all been sent. A lone reader never returns to them, and reusing their memory costs less than touching new pages.
/// Once a second reader wants such a block, all blocks stay cached for a while. The cache's lock guards this.
/// </summary>
/// <param name="blocksMax">How many blocks the cache holds.</param>
/// <param name="sharedRounds">For how many calls of <see cref="EndRound"/> the blocks stay.</param>
internal sealed class SpentBlocks(int blocksMax, int sharedRounds)
{
    private readonly LinkedList<SegmentBlock> _spent = [];
    private readonly HashSet<(Guid Object, long Start)> _taken = [];
    private readonly Queue<(Guid Object, long Start)> _takenOrder = new();
    private int _roundsLeft;

    /// <summary>Counts bytes of a cached block that a response has taken.</summary>
    public void NoteSent(SegmentBlock block, int bytes)
    {
        if (block.Spent is not null)
        {
            _roundsLeft = sharedRounds;
            return;
        }
        block.SentBytes += bytes;
        if (block.SentBytes >= block.End - Math.Max(block.Start, SegmentLayout.HeaderBytes))
        {
            block.Spent = _spent.AddLast(block);
        }
    }

    public void NoteLoad(SegmentBlock block) => _roundsLeft = WasTaken(block.Source.Id, block.Start) ? sharedRounds : _roundsLeft;

    public void NoteEviction(SegmentBlock block)
    {
        if (block.Spent is { } node)
        {
            _spent.Remove(node);
        }
    }

    /// <summary>Whether a block would still be cached without <see cref="Take"/>.</summary>
    public bool WasTaken(Guid objectId, long start) => _taken.Contains((objectId, start));

    /// <summary>Returns a block that the caller must evict, or null.</summary>
    public SegmentBlock? Take()
    {
        if (_roundsLeft > 0 || _spent.First?.Value is not { } block)
        {
            return null;
        }
        if (_taken.Add((block.Source.Id, block.Start)))
        {
            _takenOrder.Enqueue((block.Source.Id, block.Start));
        }
        if (_taken.Count > blocksMax)
        {
            _taken.Remove(_takenOrder.Dequeue());
        }
        return block;
    }

    public void EndRound() => _roundsLeft = Math.Max(0, _roundsLeft - 1);
}
