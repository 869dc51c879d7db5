using Google.Protobuf;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Consumers;

/// <summary>The positions of a consumer in one partition. Guarded by the lock of its <see cref="PartitionCursors"/>.</summary>
internal sealed class PartitionCursor(int partition, ConsumerStart start)
{
    private ByteString? _lastTopicId;

    public int Partition => partition;

    /// <summary>Where to start, used until <see cref="Fetched"/> is known.</summary>
    public ConsumerStart Start { get; private set; } = start;

    /// <summary>The next offset to request from the server.</summary>
    public long? Fetched { get; set; }

    /// <summary>The next offset to return to the user.</summary>
    public long? Position { get; set; }

    /// <summary>The topic that the positions belong to. It is null until a server has named it.</summary>
    public ByteString? TopicId { get; private set; }

    /// <summary>The server's name for the history of <see cref="Fetched"/>. It is empty after a jump.</summary>
    public string History { get; set; } = "";

    /// <summary>The last committed position.</summary>
    public long? Committed { get; set; }

    /// <summary>The offset after the last processed record. A record counts as processed when the user requests the next one.</summary>
    public long? Done { get; private set; }

    /// <summary>Returns the first offset that handlers have taken and not finished. Null without handlers.</summary>
    public Func<long>? FirstUnfinished { get; set; }

    /// <summary>The offset that an automatic commit may store.</summary>
    public long? Committable => Done is { } done && FirstUnfinished is { } first ? Math.Min(done, first()) : Done;

    public bool IsPaused { get; set; }

    /// <summary>Whether the partition is being revoked: nothing more is read or returned.</summary>
    public bool IsCut { get; private set; }

    /// <summary>Whether the partition failed permanently. It stays idle until the user moves it.</summary>
    public bool IsFailed { get; set; }

    /// <summary>Changes with every jump. Data fetched under an older version is dropped.</summary>
    public int Version { get; private set; }

    /// <summary>The partitions that have older records of this one's keys. Null unless a server has named some.</summary>
    public IReadOnlyList<SplitAncestor>? Ancestors { get; set; }

    /// <summary>Whether the partition waits until the consumer has fetched those records.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Whether the user wants no more of the partition, so that no child waits for it.</summary>
    public bool IsAbandoned { get; set; }

    public bool IsActive => !IsPaused && !IsFailed && !IsCut && !IsHeld;

    /// <summary>Moves to a new start.</summary>
    public void Jump(ConsumerStart start)
    {
        Start = start;
        // An offset means the topic that was read, unless the user answers a failure with it.
        TopicId = start is { Kind: ConsumerStart.StartKind.Offset, Value: > 0 } && !IsFailed ? TopicId : null;
        IsFailed = false;
        History = "";
        Version++;
        bool isOffset = start.Kind == ConsumerStart.StartKind.Offset;
        Fetched = isOffset ? start.Value : null;
        Position = isOffset ? start.Value : null;
        Done = Position;
    }

    /// <summary>Ties the positions to a topic, unless they belong to one.</summary>
    /// <returns>Whether they belong to this one.</returns>
    public bool TryBind(ByteString id)
    {
        if (TopicId is null)
        {
            Committed = (_lastTopicId ?? id) == id ? Committed : null;
            TopicId = _lastTopicId = id;
        }
        return TopicId == id;
    }

    /// <summary>Moves to the beginning of a new topic. That may lack the partition, so nothing is looked up or committed yet.</summary>
    public void StartOver(ByteString id)
    {
        Jump(ConsumerStart.At(0));
        TryBind(id);
        Committed = 0;
        Ancestors = null;
    }

    /// <summary>Stops returning records.</summary>
    public void Cut()
    {
        IsCut = true;
        Version++;
    }

    /// <summary>Marks everything returned so far as processed.</summary>
    public void Finish() => Done = Position;

    /// <summary>Drops prefetched data.</summary>
    public void Rewind()
    {
        Version++;
        Fetched = Position;
    }

    /// <summary>Continues at a new start, after the data already prefetched.</summary>
    public void Reset(ConsumerStart start)
    {
        Start = start;
        if (Position == Fetched && Done == Position)
        {
            // Nothing is prefetched or being processed, so the position moves too. Otherwise the next rewind would reset again.
            Position = null;
            Done = null;
        }
        Fetched = null;
        History = "";
    }

    /// <summary>Drops prefetched data, and goes back to the offset from which a restored log may differ.</summary>
    public void Restore(long common)
    {
        long? done = Done < common ? Done : null;
        long from = Math.Min(Position ?? common, common);
        Jump(from > 0 ? ConsumerStart.At(from) : ConsumerStart.Earliest);
        Done = done ?? Done;
    }

    /// <summary>Sets the start offset once it is known.</summary>
    public void Resolve(long offset)
    {
        Fetched = offset;
        Position ??= offset;
        Done ??= offset;
    }
}
