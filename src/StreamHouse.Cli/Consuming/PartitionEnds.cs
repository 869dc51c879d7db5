using StreamHouse.Client;

namespace StreamHouse.Cli.Consuming;

/// <summary>The end offset of each partition when reading began. Without <c>--follow</c>, reading stops there.</summary>
/// <remarks>A partition ends where its oldest open transaction begins, so that the command does not wait for it.</remarks>
internal sealed class PartitionEnds
{
    private readonly Dictionary<int, long> _ends = [];

    /// <summary>The partitions with records left to read.</summary>
    public IReadOnlyCollection<int> Unfinished => _ends.Keys;

    /// <summary>All partitions are read to their ends.</summary>
    public bool IsFinished => _ends.Count == 0;

    /// <summary>Returns the offset after the last record to read. 0 if the partition is finished.</summary>
    public long Of(int partition) => _ends.GetValueOrDefault(partition);

    /// <summary>Sets the next offset to read in a partition.</summary>
    public void Advance(int partition, long nextOffset)
    {
        if (nextOffset >= Of(partition))
        {
            _ends.Remove(partition);
        }
    }

    /// <summary>Asks the server for the start and end offsets of the partitions.</summary>
    /// <exception cref="StreamHouseException">The start offset is beyond the end, or the topic or partition does not exist.</exception>
    public static async Task<PartitionEnds> FindAsync(Admin admin, ConsumeRequest request, CancellationToken ct)
    {
        PartitionEnds ends = new();
        foreach (OffsetInfo latest in await ListAsync(admin, request, OffsetSpec.LatestStable, ct))
        {
            ends._ends.Add(latest.Partition, latest.Offset);
        }
        if (request.StartOffset is { } start)
        {
            ends.StartAt(request.Topic, start, await ListAsync(admin, request, OffsetSpec.Latest, ct));
            return ends;
        }
        OffsetSpec spec = request.StartTime is { } time ? OffsetSpec.At(time) : OffsetSpec.Earliest;
        foreach (OffsetInfo first in await ListAsync(admin, request, spec, ct))
        {
            // -1 means that all records are older.
            ends.Advance(first.Partition, first.Offset < 0 ? long.MaxValue : first.Offset);
        }
        return ends;
    }

    private static Task<IReadOnlyList<OffsetInfo>> ListAsync(Admin admin, ConsumeRequest request, OffsetSpec spec, CancellationToken ct) =>
        admin.ListOffsetsAsync(request.Topic, spec with { Consistency = request.Consistency }, request.Partitions, ct);

    private void StartAt(string topic, long start, IReadOnlyList<OffsetInfo> latest)
    {
        foreach ((int partition, long end, _, _) in latest)
        {
            if (start > end)
            {
                throw new StreamHouseException(
                    StreamHouseErrorCode.OffsetOutOfRange, $"{topic}/{partition} ends at offset {end}; there is no offset {start}.")
                {
                    Topic = topic,
                    Partition = partition,
                };
            }
            Advance(partition, start);
        }
    }
}
