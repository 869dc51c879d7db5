using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Http.Consume;

/// <summary>
/// Remembers the topic and the history of each offset that a reader has got who passes neither back. Such a reader would otherwise skip the first
/// records of a later topic of that name. Thread-safe.
/// </summary>
internal sealed class BareOffsets
{
    /// <summary>The most offsets in each of two halves. When the newer half is full, the older one leaves.</summary>
    public const int HalfMax = 2048;

    private readonly Lock _gate = new();
    private Dictionary<(Reader, long), Origin> _newer = [];
    private Dictionary<(Reader, long), Origin> _older = [];

    /// <summary>Describes a bare offset that may belong to an earlier log.</summary>
    public static BrokerException Doubtful(string topic, TopicId id, long offset) => new(
        BrokerErrorCode.OffsetOutOfRange,
        $"'{topic}' was created anew, restored or promoted by force within the last 30 days, and offset {offset} may belong to its earlier records. "
        + $"Read the partition again from its start. To read from offset {offset} anyway, pass topicId={id.Value}.");

    /// <summary>Returns what an offset was handed out for. Null if that is not known.</summary>
    public Origin? Find(Reader reader, long offset)
    {
        lock (_gate)
        {
            return _newer.GetValueOrDefault((reader, offset)) ?? _older.GetValueOrDefault((reader, offset));
        }
    }

    /// <summary>Whether a reader of another topic holds the offset, so that it would be refused if it were handed out.</summary>
    public bool IsDisputed(Reader reader, long offset, TopicId topic) => Find(reader, offset) is { Readers: > 0 } origin && origin.Topic != topic;

    /// <summary>Describes a bare offset of a lost history. Its reader then knows, and no longer holds it.</summary>
    public BrokerException Refuse(Reader reader, long offset, TopicId topic, long common)
    {
        lock (_gate)
        {
            Leave(reader, offset);
        }
        return ReadHistory.Stale(reader.Topic, offset, common, $"To read from offset {offset} anyway, pass topicId={topic.Value}.");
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

            // While another reader holds the offset, its topic and its history are the ones that may be lost.
            Origin reached = Remove(reader, next) switch
            {
                null or { Readers: 0 } => new Origin(topic, history, Readers: 1) { From = offset },
                var held when held.Topic == topic => held with { Readers = held.Readers + 1, From = offset },
                var disputed => disputed,
            };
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
    internal sealed record Origin(TopicId Topic, ReadHistory History, long Readers)
    {
        /// <summary>The offset from which the last of them came. Null if it began elsewhere.</summary>
        public long? From { get; init; }
    }
}
