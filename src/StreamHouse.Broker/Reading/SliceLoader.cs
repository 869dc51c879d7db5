using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>What a fetch still wants of a partition's objects.</summary>
internal readonly record struct SliceWish(TopicPartition Partition, long Offset, long BytesMax, bool IsScattered, bool TakesPinned);

/// <summary>Loads the rows and blocks that a fetch is about to read. Otherwise it would wait for one round trip after another. Thread-safe.</summary>
internal sealed class SliceLoader(ManifestCache manifest, SegmentCache blocks, PinnedReader pinned)
{
    // Fewer partitions gain little from a shared query.
    private const int SharedListMin = 4;

    // These load while a response is sent, for all its partitions. Otherwise the disk would idle, and then begin with one partition's far blocks.
    private const int NearBlocks = 2;

    /// <summary>The number of rounds that <see cref="Load"/> looks ahead.</summary>
    public int Rounds => Math.Max(1, blocks.ReadAheadMax);

    /// <summary>Lists the missing rows together.</summary>
    public Task ListAsync(List<SliceWish> wishes, CancellationToken ct)
    {
        List<PageStart>? missing = null;
        foreach (SliceWish wish in wishes)
        {
            if (manifest.FindCached(wish.Partition, wish.Offset) is null)
            {
                (missing ??= []).Add(new PageStart(wish.Partition, wish.Offset));
            }
        }
        return missing is { Count: >= SharedListMin } ? manifest.ListAsync(missing, ct) : Task.CompletedTask;
    }

    /// <summary>Starts to load the slices of this round and the next ones, in the order of their use. It uses up the wishes.</summary>
    /// <param name="wishes">The partitions of this round.</param>
    /// <param name="bytes">The bytes that still fit into the response.</param>
    /// <param name="room">The bytes of blocks that the response may still hold.</param>
    public void Load(Span<SliceWish> wishes, long bytes, long room)
    {
        (Guid Object, long Block) last = default;
        for (int round = 0; round <= Rounds && blocks.ReadAheadMax > 0; round++)
        {
            foreach (ref SliceWish wish in wishes)
            {
                if (wish.BytesMax <= 0 || manifest.FindCached(wish.Partition, wish.Offset) is not { } row)
                {
                    continue;
                }

                // The position of a read that resumes is not known here. The last fetch has prepared its blocks.
                long length = Math.Min(row.Length, Math.Min(wish.BytesMax, Math.Min(bytes, room)));
                if (length <= 0 || (wish.Offset == row.BaseOffset && !TryLoad(row, length, wish)))
                {
                    return;
                }
                int size = blocks.BlockBytesOf(blocks.SourceOf(row, wish.IsScattered));
                (long first, long end) = (row.Position / size, (row.Position + length) / size);
                room -= last == (row.ObjectId, first) || row.ObjectBytes < size ? length : Math.Max(length, size);
                bytes -= length;
                last = (row.ObjectId, end);
                wish = wish with { Offset = row.EndOffset, BytesMax = wish.BytesMax - length };
            }
        }
    }

    /// <summary>Whether a slice lies within a block that a response already holds, so that it costs no more memory.</summary>
    public bool IsInAnswer(SegmentRow row, bool isScattered)
    {
        // The batches of a slice by reference are copied.
        SegmentBlock? block = row.ByReference ? null : blocks.Peek(blocks.SourceOf(row, isScattered), row.Position);
        bool isHeld = block is { Buffer.IsInAnswer: true } && row.Position + row.Length <= block.End;
        block?.Release();
        return isHeld;
    }

    /// <summary>Lets a response prepare the slices that follow it, once it is sent.</summary>
    /// <param name="fetch">The response of a partition.</param>
    /// <param name="bytesMax">The most that the next fetch will read of its partition.</param>
    /// <param name="slices">The most small slices to load.</param>
    /// <param name="loadsNow">Whether the blocks are so many that they must load while the response is sent.</param>
    public void Follow(PartitionFetch fetch, int bytesMax, int slices, bool loadsNow)
    {
        if (fetch.Next is NextBlocks next)
        {
            next.Follow(manifest, bytesMax, slices);
            if (!next.WasPinned)
            {
                next.Load(loadsNow || !blocks.IsLocal ? int.MaxValue : NearBlocks);
            }
        }
    }

    private bool TryLoad(SegmentRow row, long bytes, in SliceWish wish) =>
        (wish.TakesPinned && pinned.Covers(row)) || blocks.TryReadAhead(row, bytes, wish.IsScattered);
}
