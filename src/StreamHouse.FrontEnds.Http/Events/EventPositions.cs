using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>
/// The position in each partition that an event stream follows. As text, they are the <see cref="EventId"/> of every event.
/// A client that reconnects sends the id of its last event as Last-Event-ID, and the stream resumes there in every partition.
/// </summary>
internal sealed class EventPositions(TopicId topic, int[] partitions, EventPosition[] positions)
{
    private readonly byte[] _idEnd = Encoding.ASCII.GetBytes($"@{topic.Value:N}");
    private readonly List<int> _followed = [.. Enumerable.Range(0, partitions.Length)];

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

    public void SetEpoch(int index, long epoch) => positions[index] = positions[index] with { Epoch = epoch };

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
        const int LongestPosition = 64;
        for (int i = 0; i < partitions.Length; i++)
        {
            (long offset, long epoch) = positions[i];
            string separator = i > 0 ? "," : "";
            Utf8.TryWrite(output.GetSpan(LongestPosition), CultureInfo.InvariantCulture, $"{separator}{partitions[i]}:{offset}:{epoch}", out int written);
            output.Advance(written);
        }
        output.Write(_idEnd);
    }

    private static int ParsePartition(string text, TopicDescription topic) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? topic.RequirePartition(partition).Partition
            : throw Arguments.Invalid($"'partitions' contains '{text}'. It must be partition numbers separated by commas.");
}
