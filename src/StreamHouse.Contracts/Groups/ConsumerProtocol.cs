using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace StreamHouse.Contracts.Groups;

/// <summary>
/// The format that consumers in every language use for subscriptions and assignments: <c>version i16 | count i32 | topics</c>. A topic is a
/// length (i16) and UTF-8 text. In assignments its partitions follow (count i32, each i32). Fields of later versions come at the end and are ignored.
/// </summary>
public static class ConsumerProtocol
{
    /// <summary>The protocol type of groups that use this format.</summary>
    public const string ProtocolType = "consumer";

    private const int VersionBytes = sizeof(short);

    /// <summary>Reads the topics a member subscribes to.</summary>
    /// <returns>Null if the bytes are not a subscription.</returns>
    public static List<string>? ReadSubscription(ReadOnlySpan<byte> metadata) => ReadTopics(ref metadata);

    /// <summary>Reads the partitions assigned to a member.</summary>
    /// <returns>Null if the bytes are not an assignment.</returns>
    public static List<(string Topic, List<int> Partitions)>? ReadAssignment(ReadOnlySpan<byte> assignment) =>
        ReadPartitions(ref assignment, skip: VersionBytes);

    /// <summary>Reads a subscription with the assignor's data (i32 length, -1 for none) and, from version 1, the owned partitions.</summary>
    /// <returns>Null if the bytes are not a subscription.</returns>
    internal static ConsumerSubscription? ReadWholeSubscription(ReadOnlySpan<byte> metadata)
    {
        ReadOnlySpan<byte> rest = metadata;
        if (ReadTopics(ref rest) is not { } topics || rest.Length < sizeof(int))
        {
            return null;
        }
        int userBytes = Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(rest));
        if (userBytes > rest.Length - sizeof(int))
        {
            return null;
        }
        return (BinaryPrimitives.ReadInt16BigEndian(metadata) < 1 ? [] : ReadPartitions(ref rest, skip: sizeof(int) + userBytes)) is { } owned
            ? new ConsumerSubscription(topics, userBytes > 0, owned) : null;
    }

    /// <summary>Whether data of the assignor follows the partitions of an assignment.</summary>
    internal static bool HasUserData(ReadOnlySpan<byte> assignment) =>
        ReadPartitions(ref assignment, skip: VersionBytes) is not null && TryReadCount(ref assignment, skip: 0, out int bytes) && bytes > 0;

    /// <summary>Removes partitions from an assignment, and keeps its version and the assignor's data. Other bytes stay as they are.</summary>
    internal static ReadOnlyMemory<byte> Without(ReadOnlyMemory<byte> assignment, Func<string, int, bool> isRemoved)
    {
        ReadOnlySpan<byte> rest = assignment.Span;
        if (ReadPartitions(ref rest, skip: VersionBytes) is not { } topics
            || topics.Sum(topic => topic.Partitions.RemoveAll(partition => isRemoved(topic.Topic, partition))) == 0)
        {
            return assignment;
        }
        byte[] kept =
            WriteAssignment([.. topics.Where(t => t.Partitions.Count > 0).Select(t => new TopicAssignment(default, t.Topic, t.Partitions))]);
        return (byte[])[.. assignment.Span[..VersionBytes], .. kept.AsSpan(VersionBytes..^sizeof(int)), .. rest];
    }

    /// <summary>Writes a subscription of version 0.</summary>
    internal static byte[] WriteSubscription(IReadOnlyCollection<string> topics) => Write(topics, WriteText);

    /// <summary>Writes an assignment of version 0.</summary>
    internal static byte[] WriteAssignment(IReadOnlyCollection<TopicAssignment> topics) => Write(topics, static (output, topic) =>
    {
        WriteText(output, topic.Name);
        WriteInt32(output, topic.Partitions.Count);
        foreach (int partition in topic.Partitions)
        {
            WriteInt32(output, partition);
        }
    });

    private static byte[] Write<T>(IReadOnlyCollection<T> topics, Action<ArrayBufferWriter<byte>, T> write)
    {
        ArrayBufferWriter<byte> output = new();
        output.Write<byte>([0, 0]);
        WriteInt32(output, topics.Count);
        foreach (T topic in topics)
        {
            write(output, topic);
        }

        // The assignor has no data.
        WriteInt32(output, -1);
        return output.WrittenSpan.ToArray();
    }

    private static void WriteInt32(ArrayBufferWriter<byte> output, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), value);
        output.Advance(sizeof(int));
    }

    private static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        // This truncates only names that are too long for a topic.
        byte[] bytes = Encoding.UTF8.GetBytes(GroupName.Shorten(text));
        BinaryPrimitives.WriteInt16BigEndian(output.GetSpan(sizeof(short)), (short)bytes.Length);
        output.Advance(sizeof(short));
        output.Write(bytes);
    }

    private static List<string>? ReadTopics(ref ReadOnlySpan<byte> bytes)
    {
        List<string> topics = [];
        if (!TryReadCount(ref bytes, skip: VersionBytes, out int count))
        {
            return null;
        }
        for (int i = 0; i < count; i++)
        {
            if (ReadText(ref bytes) is not { } topic)
            {
                return null;
            }
            topics.Add(topic);
        }
        return topics;
    }

    private static List<(string Topic, List<int> Partitions)>? ReadPartitions(ref ReadOnlySpan<byte> bytes, int skip)
    {
        List<(string, List<int>)> topics = [];
        if (!TryReadCount(ref bytes, skip, out int count))
        {
            return null;
        }
        for (int i = 0; i < count; i++)
        {
            if (ReadText(ref bytes) is not { } topic || !TryReadCount(ref bytes, skip: 0, out int partitionCount)
                || partitionCount > bytes.Length / sizeof(int))
            {
                return null;
            }
            List<int> partitions = new(partitionCount);
            for (int p = 0; p < partitionCount; p++)
            {
                partitions.Add(BinaryPrimitives.ReadInt32BigEndian(bytes[(p * sizeof(int))..]));
            }
            bytes = bytes[(partitionCount * sizeof(int))..];
            topics.Add((topic, partitions));
        }
        return topics;
    }

    private static bool TryReadCount(ref ReadOnlySpan<byte> bytes, int skip, out int count)
    {
        count = 0;
        if (bytes.Length < skip + sizeof(int))
        {
            return false;
        }
        count = BinaryPrimitives.ReadInt32BigEndian(bytes[skip..]);
        bytes = bytes[(skip + sizeof(int))..];
        return count >= 0;
    }

    private static string? ReadText(ref ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < sizeof(short) || BinaryPrimitives.ReadInt16BigEndian(bytes) is var length && (length < 0 || bytes.Length - sizeof(short) < length))
        {
            return null;
        }
        string text = Encoding.UTF8.GetString(bytes.Slice(sizeof(short), length));
        bytes = bytes[(sizeof(short) + length)..];
        return text;
    }
}

/// <summary>The subscription of a classic consumer.</summary>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="HasUserData">Whether its assignor has added data.</param>
/// <param name="Owned">The partitions that it owns while it joins.</param>
internal sealed record ConsumerSubscription(List<string> Topics, bool HasUserData, List<(string Topic, List<int> Partitions)> Owned);
