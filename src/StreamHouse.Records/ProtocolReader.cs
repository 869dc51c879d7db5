using System.Buffers.Binary;
using System.Text;

namespace StreamHouse.Records;

/// <summary>
/// Reads fields of Kafka's consumer protocol. After a malformed field, all further ones are empty and <see cref="IsBroken"/> is true.
/// </summary>
internal ref struct ProtocolReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> _left = bytes;

    public readonly ReadOnlySpan<byte> Left => _left;

    public bool IsBroken { get; private set; }

    public short Int16() => Take(sizeof(short)) is { Length: > 0 } field ? BinaryPrimitives.ReadInt16BigEndian(field) : (short)0;

    public int Int32() => Take(sizeof(int)) is { Length: > 0 } field ? BinaryPrimitives.ReadInt32BigEndian(field) : 0;

    /// <summary>Reads the number of items in an array, given the smallest size of an item.</summary>
    public int Count(int itemBytesMin)
    {
        int count = Int32();
        if (count >= 0 && count <= _left.Length / itemBytesMin)
        {
            return count;
        }
        IsBroken = true;
        return 0;
    }

    public string Text() => Encoding.UTF8.GetString(Take(Int16()));

    /// <summary>Reads bytes. Null reads as empty.</summary>
    public ReadOnlySpan<byte> Bytes() => Int32() is var length && length >= 0 ? Take(length) : [];

    public List<string> Topics()
    {
        List<string> topics = [];
        for (int left = Count(sizeof(short)); left > 0 && !IsBroken; left--)
        {
            topics.Add(Text());
        }
        return topics;
    }

    public List<(string Topic, List<int> Partitions)> Partitions()
    {
        List<(string Topic, List<int> Partitions)> topics = [];
        for (int left = Count(sizeof(short) + sizeof(int)); left > 0 && !IsBroken; left--)
        {
            topics.Add((Text(), []));
            for (int partitions = Count(sizeof(int)); partitions > 0; partitions--)
            {
                topics[^1].Partitions.Add(Int32());
            }
        }
        return topics;
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        if (IsBroken || length < 0 || length > _left.Length)
        {
            IsBroken = true;
            return [];
        }
        ReadOnlySpan<byte> field = _left[..length];
        _left = _left[length..];
        return field;
    }
}
