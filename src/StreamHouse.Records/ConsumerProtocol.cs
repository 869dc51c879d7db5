using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Partitions = System.Collections.Generic.IEnumerable<(string Topic, System.Collections.Generic.List<int> Partitions)>;

namespace StreamHouse.Records;

/// <summary>
/// The subscriptions and assignments of Kafka's consumers in every language, versions 0 to 3. Newer versions only append fields, which are ignored.
/// A read returns null if the bytes are something else.
/// </summary>
internal static class ConsumerProtocol
{
    /// <summary>The protocol type of groups that use this format.</summary>
    public const string ProtocolType = "consumer";

    private const int Null = -1;

    /// <summary>Reads only the topics of a subscription.</summary>
    public static List<string>? ReadSubscription(ReadOnlySpan<byte> bytes)
    {
        ProtocolReader reader = new(bytes);
        reader.Int16();
        List<string> topics = reader.Topics();
        return reader.IsBroken ? null : topics;
    }

    public static ConsumerSubscription? ReadWholeSubscription(ReadOnlySpan<byte> bytes)
    {
        ProtocolReader reader = new(bytes);
        short version = reader.Int16();
        List<string> topics = reader.Topics();
        ReadOnlySpan<byte> userData = reader.Bytes();
        List<(string, List<int>)> owned = version >= 1 ? reader.Partitions() : [];
        int generation = version >= 2 ? reader.Int32() : userData.Length == sizeof(int) ? BinaryPrimitives.ReadInt32BigEndian(userData) : Null;
        return reader.IsBroken || version < 0 ? null : new(topics, !userData.IsEmpty, owned, generation);
    }

    public static List<(string Topic, List<int> Partitions)>? ReadAssignment(ReadOnlySpan<byte> bytes) => ReadAssignment(bytes, out _);

    /// <summary>Whether data of the assignor follows the partitions of an assignment.</summary>
    public static bool HasUserData(ReadOnlySpan<byte> assignment) =>
        ReadAssignment(assignment, out ReadOnlySpan<byte> rest) is not null && new ProtocolReader(rest).Int32() > 0;

    /// <summary>Removes partitions from an assignment, and keeps its version and the assignor's data. Other bytes stay as they are.</summary>
    public static ReadOnlyMemory<byte> Without(ReadOnlyMemory<byte> assignment, Func<string, int, bool> isRemoved)
    {
        if (ReadAssignment(assignment.Span, out ReadOnlySpan<byte> rest) is not { } topics
            || topics.Sum(topic => topic.Partitions.RemoveAll(partition => isRemoved(topic.Topic, partition))) == 0)
        {
            return assignment;
        }
        ArrayBufferWriter<byte> output = new();
        output.Write(assignment.Span[..sizeof(short)]);
        WritePartitions(output, topics.Where(static topic => topic.Partitions.Count > 0));
        output.Write(rest);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Writes a subscription of version 0.</summary>
    public static byte[] WriteSubscription(IReadOnlyCollection<string> topics)
    {
        ArrayBufferWriter<byte> output = BeginSubscription(version: 0, topics);
        WriteInt32(output, Null);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Writes a subscription of version 3, without a rack.</summary>
    /// <param name="isCooperative">Repeats the generation as the assignor's data, where Java clients of version 1 look for it.</param>
    public static byte[] WriteSubscription(IReadOnlyCollection<string> topics, Partitions owned, int generation, bool isCooperative)
    {
        ArrayBufferWriter<byte> output = BeginSubscription(version: 3, topics);
        WriteInt32(output, isCooperative ? sizeof(int) : Null);
        if (isCooperative)
        {
            WriteInt32(output, generation);
        }
        WritePartitions(output, owned);
        WriteInt32(output, generation);
        WriteInt16(output, Null);
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Writes an assignment of version 0. All versions have the same fields.</summary>
    public static byte[] WriteAssignment(Partitions topics)
    {
        ArrayBufferWriter<byte> output = new();
        WriteInt16(output, 0);
        WritePartitions(output, topics);
        WriteInt32(output, Null);
        return output.WrittenSpan.ToArray();
    }

    private static List<(string Topic, List<int> Partitions)>? ReadAssignment(ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> rest)
    {
        ProtocolReader reader = new(bytes);
        short version = reader.Int16();
        List<(string, List<int>)> topics = reader.Partitions();
        rest = reader.Left;
        return reader.IsBroken || version < 0 ? null : topics;
    }

    private static ArrayBufferWriter<byte> BeginSubscription(short version, IReadOnlyCollection<string> topics)
    {
        ArrayBufferWriter<byte> output = new();
        WriteInt16(output, version);
        WriteInt32(output, topics.Count);
        foreach (string topic in topics)
        {
            WriteText(output, topic);
        }
        return output;
    }

    private static void WritePartitions(ArrayBufferWriter<byte> output, Partitions topics)
    {
        List<(string, List<int>)> all = [.. topics];
        WriteInt32(output, all.Count);
        foreach ((string topic, List<int> partitions) in all)
        {
            WriteText(output, topic);
            WriteInt32(output, partitions.Count);
            partitions.ForEach(partition => WriteInt32(output, partition));
        }
    }

    private static void WriteInt16(ArrayBufferWriter<byte> output, short value)
    {
        BinaryPrimitives.WriteInt16BigEndian(output.GetSpan(sizeof(short)), value);
        output.Advance(sizeof(short));
    }

    private static void WriteInt32(ArrayBufferWriter<byte> output, int value)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), value);
        output.Advance(sizeof(int));
    }

    private static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        // A member can name anything, but no topic has a name that the length's two bytes cannot hold.
        ReadOnlySpan<char> kept = text.AsSpan(0, Math.Min(text.Length, short.MaxValue / 3));
        WriteInt16(output, (short)Encoding.UTF8.GetByteCount(kept));
        Encoding.UTF8.GetBytes(kept, output);
    }
}

/// <summary>The subscription of a classic consumer.</summary>
/// <param name="Topics">The subscribed topics.</param>
/// <param name="HasUserData">Whether its assignor has added data.</param>
/// <param name="Owned">The partitions that it owns while it joins.</param>
/// <param name="Generation">The generation that assigned them, or -1.</param>
internal sealed record ConsumerSubscription(List<string> Topics, bool HasUserData, List<(string Topic, List<int> Partitions)> Owned, int Generation);
