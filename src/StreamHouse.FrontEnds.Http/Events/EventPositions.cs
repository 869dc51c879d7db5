using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>
/// The position in each partition that an event stream follows. As text, they are the <see cref="EventId"/> of every event.
/// A client that reconnects sends the id of its last event as Last-Event-ID, and the stream resumes there in every partition.
/// </summary>
internal sealed class EventPositions(TopicId topic, int[] partitions, EventPosition[] positions, string? mark)
{
    // Ids of more partitions are packed, because each event has one.
    private const int ListedMax = 16;

    private readonly List<int> _followed = [.. Enumerable.Range(0, partitions.Length)];
    private string? _mark = mark;
    private byte[] _idEnd = EndOfId(topic, mark);

    /// <summary>Whether the ids have only partitions and offsets, because a server before 0.7 may get them.</summary>
    public bool IsPlain { get; set; }

    /// <summary>Indexes of the partitions that the stream reads. The others keep their offsets until the client reconnects.</summary>
    public IReadOnlyList<int> Followed => _followed;

    /// <summary>Stops following partitions that other servers lead.</summary>
    public void Leave(IReadOnlyList<PartitionElsewhere> elsewhere) => _followed.RemoveAll(i => elsewhere.Any(e => e.Partition == partitions[i]));

    public int Partition(int index) => partitions[index];

    /// <summary>The next offset.</summary>
    public long this[int index]
    {
        get => positions[index].Offset;
        set => positions[index] = positions[index] with { Offset = value };
    }

    public long EpochOf(int index) => positions[index].Epoch;

    /// <summary>Moves back to an offset that is sound in every history.</summary>
    /// <returns>The gap to report.</returns>
    public EventGap Rewind(int index, long common)
    {
        EventGap gap = new(partitions[index], Math.Max(0, this[index]), common) { Replaced = true };
        positions[index] = new EventPosition(common, EventPosition.Unknown);
        return gap;
    }

    /// <summary>Leaves a history that the topic does not have. The client needs all records, also of the partitions that other servers lead.</summary>
    public List<EventGap> StartOver()
    {
        SetMark(null);
        return [.. partitions.Select((_, index) => Rewind(index, 0))];
    }

    /// <summary>Ties the offsets of the followed partitions to the epochs in which they are read.</summary>
    /// <param name="marks">Names the history of new epochs.</param>
    /// <param name="epochOf">Returns the epoch for a place in <see cref="Followed"/>, or -1.</param>
    /// <param name="ct">Cancels the call.</param>
    public async ValueTask FollowEpochsAsync(IHistoryMarks marks, Func<int, long> epochOf, CancellationToken ct)
    {
        List<(TopicPartition Partition, long Epoch)>? seen = null;
        for (int i = 0; i < _followed.Count; i++)
        {
            int index = _followed[i];
            if (epochOf(i) is >= 0 and var epoch && (epoch > EpochOf(index) || _mark is null))
            {
                (seen ??= []).Add((new TopicPartition(topic, partitions[index]), epoch));
                positions[index] = positions[index] with { Epoch = Math.Max(epoch, EpochOf(index)) };
            }
        }
        if (seen is not null)
        {
            SetMark(await marks.MarkAsync(seen, _mark, ct));
        }
    }

    /// <summary>Parses the parameter <c>partitions=0,2</c>. Without it, returns all partitions of the topic.</summary>
    public static int[] ParsePartitions(string? text, TopicDescription topic, int partitionsMax)
    {
        int[] wanted = text is null ? [.. Enumerable.Range(0, topic.Partitions)] : [.. text.Split(',').Select(p => ParsePartition(p, topic)).Distinct().Order()];
        return wanted.Length <= partitionsMax
            ? wanted
            : throw Arguments.Invalid($"An event stream can follow at most {partitionsMax} partitions, not {wanted.Length}. Choose some with 'partitions'.");
    }

    /// <summary>Writes the id.</summary>
    public void WriteId(PooledWriter output)
    {
        if (IsPlain || partitions.Length <= ListedMax)
        {
            WriteList(output);
        }
        else
        {
            PackedPositions.Write(partitions, positions, output);
        }
        output.Write(IsPlain ? [] : _idEnd);
    }

    private void WriteList(PooledWriter output)
    {
        const int LongestPosition = 64;
        for (int i = 0; i < partitions.Length; i++)
        {
            (long offset, long epoch) = positions[i];
            string separator = i > 0 ? "," : "";
            Span<byte> room = output.GetSpan(LongestPosition);
            int written;
            _ = IsPlain
                ? Utf8.TryWrite(room, CultureInfo.InvariantCulture, $"{separator}{partitions[i]}:{offset}", out written)
                : Utf8.TryWrite(room, CultureInfo.InvariantCulture, $"{separator}{partitions[i]}:{offset}:{epoch}", out written);
            output.Advance(written);
        }
    }

    private static byte[] EndOfId(TopicId topic, string? mark) => Encoding.ASCII.GetBytes(mark is null ? $"@{topic.Value:N}" : $"@{topic.Value:N}.{mark}");

    private void SetMark(string? newer) => (_mark, _idEnd) = (newer, EndOfId(topic, newer));

    private static int ParsePartition(string text, TopicDescription topic) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? topic.RequirePartition(partition).Partition
            : throw Arguments.Invalid($"'partitions' contains '{text}'. It must be partition numbers separated by commas.");
}
