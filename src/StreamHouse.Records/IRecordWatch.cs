using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace StreamHouse.Records;

/// <summary>Looks at each record while a batch is checked. That costs far less than reading the records again.</summary>
internal interface IRecordWatch
{
    void See(in Record record);
}

/// <summary>Looks at nothing.</summary>
internal readonly struct NoWatch : IRecordWatch
{
    public void See(in Record record)
    {
    }
}

/// <summary>Finds out whether all keys, or all values, that are not null begin with a zero and the same schema id.</summary>
internal struct SchemaIdWatch(bool ofKeys, bool ofValues) : IRecordWatch
{
    // The bits that any id has, and those that any id lacks. They overlap if two ids differ.
    private (uint Set, uint Clear) _keys, _values;

    public readonly bool AreAlike => ((_keys.Set & _keys.Clear) | (_values.Set & _values.Clear)) == 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void See(in Record record)
    {
        if (ofValues && !record.IsValueNull)
        {
            Add(ref _values, record.Value.Span);
        }
        if (ofKeys && !record.IsKeyNull)
        {
            Add(ref _keys, record.Key.Span);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Add(ref (uint Set, uint Clear) bits, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < SchemaKey.IdBytes || bytes[0] != 0)
        {
            bits = (uint.MaxValue, uint.MaxValue);
            return;
        }
        uint id = BinaryPrimitives.ReadUInt32LittleEndian(bytes[1..SchemaKey.IdBytes]);
        bits.Set |= id;
        bits.Clear |= ~id;
    }
}
