using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Http.Consume;

/// <summary>
/// Remembers the topic and the history of each offset that a reader has got who passes neither back. Such a reader would otherwise skip the first
/// records of a later topic of that name. Thread-safe.
/// </summary>
internal sealed class BareOffsets(TimeProvider clock)
{
    /// <summary>The most offsets in each of two halves. When the newer half is full, the older one leaves.</summary>
    public const int HalfMax = 2048;

    /// <summary>How long an offset that was handed out shows that its reader is not one of an earlier log.</summary>
    public static readonly TimeSpan FreshFor = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private Dictionary<(Reader, long), Origin> _newer = [];
    private Dictionary<(Reader, long), Origin> _older = [];

    /// <summary>Describes a bare offset of a lost history.</summary>
    public static BrokerException Stale(string topic, TopicId id, long offset, long common) =>
        ReadHistory.Stale(topic, offset, common, $"To read from offset {offset} anyway, pass topicId={id.Value}.");

    /// <summary>Returns what an offset was handed out for. Null if that is not known.</summary>
    public Origin? Find(Reader reader, long offset)
    {
        lock (_gate)
        {
            return _newer.GetValueOrDefault((reader, offset)) ?? _older.GetValueOrDefault((reader, offset));
        }
    }

    public bool IsFresh(Origin? origin) => origin?.HandedOutAt is { } time && clock.GetElapsedTime(time) < FreshFor;

    /// <summary>Whether a reader of another log holds the offset, so that it would be refused if it were handed out.</summary>
    public bool IsDisputed(Reader reader, long offset, TopicId topic) => Find(reader, offset) is { } origin && !origin.IsHandedOutFor(topic);

    /// <summary>Describes an offset that may belong to an earlier log. Its reader may come again, so handing it out does not clear it.</summary>
    public BrokerException Doubt(Reader reader, long offset, TopicId topic)
    {
        lock (_gate)
        {
            Remove(reader, offset);
            Put(reader, offset, new Origin(topic, ReadHistory.None, Readers: 1, HandedOutAt: null));
        }
        return new BrokerException(
            BrokerErrorCode.OffsetOutOfRange,
            $"'{reader.Topic}' was created anew, restored or promoted by force within the last 30 days, and offset {offset} may belong to its earlier "
            + $"records. Read the partition again from its start. To read from offset {offset} anyway, pass topicId={topic.Value}.");
    }

    /// <summary>
    /// Notes that a reader goes on to <paramref name="next"/>. Its former offset stays until its next step, because the answer may get lost. Then it is
    /// forgotten, so a busy reader displaces no slow one.
    /// </summary>
    public void Move(Reader reader, long? offset, long next, TopicId topic, ReadHistory history)
    {
        lock (_gate)
        {
            if (offset is { } passed)
            {
                Leave(reader, passed);
            }
            Origin reached = Remove(reader, next) ?? new Origin(topic, history, Readers: 0, clock.GetTimestamp());
            if (reached.IsHandedOutFor(topic))
            {
                // While another reader holds the offset, its history is the one that may be lost.
                ReadHistory oldest = reached.Readers > 0 ? reached.History : history;
                reached = new Origin(topic, oldest, reached.Readers + 1, clock.GetTimestamp()) { From = offset };
            }
            Put(reader, next, reached);
        }
    }

    private void Leave(Reader reader, long offset)
    {
        if (Remove(reader, offset) is not { } left)
        {
            return;
        }
        Put(reader, offset, left with { Readers = Math.Max(0, left.Readers - 1) });
        if (left.From is { } before && before != offset && Find(reader, before) is { Readers: 0 })
        {
            Remove(reader, before);
        }
    }

    private Origin? Remove(Reader reader, long offset) =>
        _newer.Remove((reader, offset), out Origin? origin) || _older.Remove((reader, offset), out origin) ? origin : null;

    // Offset 0 skips nothing in any history.
    private void Put(Reader reader, long offset, Origin origin)
    {
        if (offset == 0)
        {
            return;
        }
        if (_newer.Count == HalfMax)
        {
            (_older, _newer) = (_newer, []);
        }
        _newer[(reader, offset)] = origin;
    }

    /// <summary>The readers of one user at one address in a partition, by its topic's name.</summary>
    internal sealed record Reader(string User, IPAddress? Address, string Topic, int Partition);

    /// <summary>What an offset was handed out for.</summary>
    /// <param name="Topic">The topic.</param>
    /// <param name="History">Its history.</param>
    /// <param name="Readers">How many readers have got the offset, and have not gone on.</param>
    /// <param name="HandedOutAt">The timestamp at which the last of them got it. Null if the offset was refused as doubtful.</param>
    internal sealed record Origin(TopicId Topic, ReadHistory History, long Readers, long? HandedOutAt)
    {
        /// <summary>The offset from which the last of them came. Null if it began elsewhere.</summary>
        public long? From { get; init; }

        public bool IsHandedOutFor(TopicId topic) => Topic == topic && HandedOutAt is not null;
    }
}
