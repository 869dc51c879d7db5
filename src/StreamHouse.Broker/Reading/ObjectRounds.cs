using System.Runtime.InteropServices;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>
/// Reads the partitions of one fetch from objects, in rounds of one slice each. Neighbours share the blocks of an object, and a response holds whole
/// blocks. If it followed one partition through all objects, a few records would use up its memory. For one caller.
/// </summary>
/// <param name="tiered">Reads the slices.</param>
/// <param name="request">The fetch.</param>
/// <param name="bytesMax">The limit of its response.</param>
/// <param name="hold">Counts the response's buffers.</param>
/// <param name="time">Ends a slow fetch.</param>
internal sealed class ObjectRounds(TieredReader tiered, FetchRequest request, int bytesMax, FetchHold? hold, ReadLimit time)
{
    /// <summary>A fetch with more partitions is wide.</summary>
    public const int NarrowPartitionsMax = 32;

    private const int RoundsMax = 64;
    private const int WishesMax = 1024;

    // A response counts with the whole blocks that it uses. A small one would be full after a few small slices in large blocks.
    private const int WideBytesMin = 16 << 20;

    private readonly List<SliceWish> _wishes = [];
    private int _preparedEnd;
    private long _total;
    private bool _isFull;

    /// <summary>Finds a partition that this process leads.</summary>
    public Func<TopicPartition, IReadablePartition?> FindLed { get; init; } = static _ => null;

    /// <summary>The partitions that have had their first round.</summary>
    public List<ObjectRead> Reads { get; } = [];

    /// <summary>Reads one partition for the server itself, from its tail or its objects. The caller must release the result.</summary>
    public static async Task<PartitionFetch> ReadOneAsync(
        TieredReader tiered, IFetchSource source, FetchPartition wanted, TimeProvider clock, CancellationToken ct)
    {
        PartitionFetch fetch = source.Read(wanted, wanted.BytesMax, wholeFirst: true, hold: null, out bool belowTail);
        if (!belowTail)
        {
            return fetch;
        }
        FetchRequest request = new([wanted], 1, wanted.BytesMax, TimeSpan.Zero);
        ObjectRounds rounds = new(tiered, request, wanted.BytesMax, hold: null, new ReadLimit(clock, clock.GetTimestamp(), 1, TimeSpan.Zero));
        ObjectRead read = new(0, source, wanted, fetch);
        try
        {
            await rounds.BeginAsync(read, total: 0, ct);
            await rounds.FinishAsync(fetch.Bytes, ct);
            return read.Fetch;
        }
        catch
        {
            fetch.Release();
            throw;
        }
    }

    /// <summary>Reads the first slice of a partition. Call it in the order of the request.</summary>
    /// <param name="read">The partition.</param>
    /// <param name="total">The bytes of the partitions before it.</param>
    /// <param name="ct">Cancels the read.</param>
    public async ValueTask BeginAsync(ObjectRead read, long total, CancellationToken ct)
    {
        _total = total;
        read.Fetch.IsScattered = IsScattered(read.Index);
        read.Fetch.TakesPinned = TakesPinned(read.Wanted);
        Reads.Add(read);
        await ReadAsync(read, ct);
    }

    /// <summary>Whether a response with so many bytes takes more from objects.</summary>
    public bool HasRoom(long total) =>
        total == 0 || (!_isFull && total < bytesMax && hold is not { Room: 0, IsCut: true } && !time.IsReached(total));

    /// <summary>Loads what the first round needs from a partition on, unless an earlier call has done so.</summary>
    public async ValueTask PrepareAsync(int index, long total, IFetchSource?[]? remote, CancellationToken ct)
    {
        if (index < _preparedEnd)
        {
            return;
        }
        _total = total;

        // A small response would use few of the rows.
        int wishesMax = Math.Clamp(bytesMax / (WideBytesMin / WishesMax), 2 * NarrowPartitionsMax, WishesMax);
        for (_preparedEnd = index; _preparedEnd < request.Partitions.Count && _wishes.Count < wishesMax; _preparedEnd++)
        {
            FetchPartition wanted = request.Partitions[_preparedEnd] with { Isolation = request.Isolation };
            IFetchSource? source = request.Refused?[_preparedEnd] is null ? remote?[_preparedEnd] ?? FindLed(wanted.Partition) : null;
            bool isBelowTail = false;
            source?.Read(wanted, bytesMax: 0, wholeFirst: false, hold: null, out isBelowTail);
            if (isBelowTail)
            {
                _wishes.Add(new SliceWish(wanted.Partition, wanted.Offset, wanted.BytesMax, IsScattered(_preparedEnd), TakesPinned(wanted)));
            }
        }
        await GrantWishesAsync(loads: true, ct);
    }

    /// <summary>Reads the further rounds.</summary>
    /// <param name="total">The bytes of the response after the first round.</param>
    /// <param name="ct">Cancels the read.</param>
    public async ValueTask FinishAsync(long total, CancellationToken ct)
    {
        _total = total;
        List<ObjectRead> open = Reads.FindAll(static read => read.IsOpen);
        for (int round = 1; open.Count > 0 && HasRoom(_total) && (round < RoundsMax || _total < request.BytesMin); round++)
        {
            for (int i = 0; i < open.Count && HasRoom(_total); i++)
            {
                if (i % WishesMax == 0)
                {
                    Wish(CollectionsMarshal.AsSpan(open).Slice(i, Math.Min(WishesMax, open.Count - i)));
                    await GrantWishesAsync(loads: (round - 1) % tiered.Loader.Rounds == 0, ct);
                }
                await ReadAsync(open[i], ct);
            }
            open.RemoveAll(static read => !read.IsOpen);
        }
    }

    /// <summary>Completes the responses for a client: they get the newest marks, and will prepare its next fetch.</summary>
    /// <param name="belowTail">The number of the request's partitions whose offsets are in objects.</param>
    public void Conclude(int belowTail)
    {
        // Java's client asks for the other partitions first. If they are many, the next blocks of these would leave the cache unused.
        bool returnsSoon = Reads.Count >= 0.4 * belowTail;
        foreach (ObjectRead read in Reads)
        {
            if (read.Fetch.Bytes > 0)
            {
                // Ask the writer that was read. The topic may be deleted by now, or the partition may have a new writer.
                read.Fetch.RefreshEnds(read.Source.Describe());
                tiered.Loader.Follow(
                    read.Fetch, Math.Min(read.Wanted.BytesMax, bytesMax), returnsSoon ? read.Slices : 0, loadsNow: Reads.Count > NarrowPartitionsMax);
            }
        }
    }

    private async ValueTask ReadAsync(ObjectRead read, CancellationToken ct)
    {
        (int before, long offset) = (read.Fetch.Bytes, read.Offset);
        long others = _total - before;
        int limit = (int)Math.Clamp(bytesMax - others, 0, Math.Max(0, read.Wanted.BytesMax));

        // Slices that compaction has emptied do not count. A response without records would not move the reader.
        bool isWhole;
        do
        {
            isWhole = await tiered.ReadSliceAsync(read, limit, wholeFirst: _total == 0, ct);
        }
        while (isWhole && read.Fetch.Bytes == 0 && read.Offset < read.End && HasRoom(_total));

        // The fetch must not wait for records that are already there, so it reads on into the tail.
        if (isWhole && read.Offset >= read.End && read.Fetch.Bytes > 0 && others + read.Fetch.Bytes < request.BytesMin
            && !read.Source.TryReadOn(read.Fetch, read.Offset, limit))
        {
            read.Extend();
        }
        read.IsOpen = isWhole && read.Offset < read.End && read.Fetch.Bytes < limit;

        // Otherwise each further partition would load a block, only to find that its batch does not fit either.
        _isFull = _total > 0 && limit < read.Wanted.BytesMax && read.Offset == offset && read.Fetch.Error == BrokerErrorCode.None;
        _total = others + read.Fetch.Bytes;
    }

    private void Wish(ReadOnlySpan<ObjectRead> reads)
    {
        foreach (ObjectRead read in reads)
        {
            PartitionFetch fetch = read.Fetch;
            _wishes.Add(new SliceWish(read.Wanted.Partition, read.Offset, read.Wanted.BytesMax - fetch.Bytes, fetch.IsScattered, fetch.TakesPinned));
        }
    }

    private async ValueTask GrantWishesAsync(bool loads, CancellationToken ct)
    {
        await tiered.Loader.ListAsync(_wishes, ct);
        if (loads)
        {
            tiered.Loader.Load(CollectionsMarshal.AsSpan(_wishes), bytesMax - _total, hold?.Room ?? long.MaxValue);
        }
        _wishes.Clear();
    }

    private bool TakesPinned(in FetchPartition wanted) => request.TakesPinned && Math.Min(wanted.BytesMax, bytesMax) >= PinnedReader.BytesMin;

    private bool IsScattered(int index) => request.BytesMax < WideBytesMin || !(AreNeighbours(index - 1) || AreNeighbours(index));

    private bool AreNeighbours(int first) =>
        first >= 0 && first + 1 < request.Partitions.Count
        && Neighbours.Are(request.Partitions[first].Partition, request.Partitions[first + 1].Partition, FindLed);
}
