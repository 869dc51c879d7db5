using System.Globalization;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>
/// The next offset of each partition that an event stream follows. As text, such as <c>0:15,2:7</c>, they are the id of every event.
/// A client that reconnects sends the id of its last event as Last-Event-ID, and the stream resumes there in every partition.
/// </summary>
internal sealed class EventPositions(int[] partitions, long[] offsets)
{
    /// <summary>The offset of a partition that other servers have led since the client's first request.</summary>
    public const long Unknown = -1;

    private readonly List<int> _followed = [.. Enumerable.Range(0, partitions.Length)];

    /// <summary>Indexes of the partitions that the stream reads. The others keep their offsets until the client reconnects.</summary>
    public IReadOnlyList<int> Followed => _followed;

    /// <summary>Stops following partitions that other servers lead.</summary>
    public void Leave(IReadOnlyList<PartitionElsewhere> elsewhere) => _followed.RemoveAll(i => elsewhere.Any(e => e.Partition == partitions[i]));

    public int Partition(int index) => partitions[index];

    public long this[int index]
    {
        get => offsets[index];
        set => offsets[index] = value;
    }

    /// <summary>Parses the parameter <c>partitions=0,2</c>. Without it, returns all partitions of the topic.</summary>
    public static int[] ParsePartitions(string? text, TopicDescription topic, int partitionsMax)
    {
        int[] wanted = text is null ? [.. Enumerable.Range(0, topic.Partitions)] : [.. text.Split(',').Select(p => ParsePartition(p, topic)).Distinct().Order()];
        return wanted.Length <= partitionsMax
            ? wanted
            : throw Arguments.Invalid($"An event stream can follow at most {partitionsMax} partitions, not {wanted.Length}. Choose some with 'partitions'.");
    }

    /// <summary>Parses a Last-Event-ID.</summary>
    /// <returns>The next offset of each partition.</returns>
    public static Dictionary<int, long> ParseId(string id)
    {
        var parsed = new Dictionary<int, long>();
        foreach (string pair in id.Split(','))
        {
            string[] parts = pair.Split(':');
            if (parts.Length != 2
                || !int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset)
                || offset < Unknown
                || !parsed.TryAdd(partition, offset))
            {
                throw Arguments.Invalid($"'Last-Event-ID' is '{id}'. It must be the id of an event, such as 0:15,1:7 (partition:next offset).");
            }
        }
        return parsed;
    }

    /// <summary>Writes the id.</summary>
    public void WriteId(PooledWriter output)
    {
        for (int i = 0; i < partitions.Length; i++)
        {
            const int LongestPair = 32;
            Span<byte> room = output.GetSpan(LongestPair);
            int at = 0;
            if (i > 0)
            {
                room[at++] = (byte)',';
            }
            partitions[i].TryFormat(room[at..], out int written, default, CultureInfo.InvariantCulture);
            at += written;
            room[at++] = (byte)':';
            offsets[i].TryFormat(room[at..], out written, default, CultureInfo.InvariantCulture);
            output.Advance(at + written);
        }
    }

    private static int ParsePartition(string text, TopicDescription topic) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? topic.RequirePartition(partition).Partition
            : throw Arguments.Invalid($"'partitions' contains '{text}'. It must be partition numbers separated by commas.");
}
