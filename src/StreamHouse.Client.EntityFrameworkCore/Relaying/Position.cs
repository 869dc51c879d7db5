using System.Buffers.Binary;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Relaying;

/// <summary>Names a row of a lane. The default is the start of the lane.</summary>
internal readonly record struct Mark(long Number, Guid Id);

/// <summary>The last published row of each lane. Immutable. <c>docs/internals/formats.md</c> describes its record.</summary>
internal sealed class Position(Mark[] marks)
{
    private const int MarkBytes = 24;

    public static Position Start { get; } = new(new Mark[OutboxLane.Count]);

    public static ReadOnlySpan<byte> Key => "position"u8;

    private static ReadOnlySpan<byte> Prefix => "SHOP\u0001"u8;

    private static int Bytes => Prefix.Length + (OutboxLane.Count * MarkBytes);

    public Mark this[int lane] => marks[lane];

    public static Position Read(ReadOnlySpan<byte> value)
    {
        if (value.Length != Bytes || !value.StartsWith(Prefix))
        {
            throw new InvalidDataException("The position has an unknown format. Only relays may write to its topic.");
        }
        Mark[] read = new Mark[OutboxLane.Count];
        for (int lane = 0; lane < read.Length; lane++)
        {
            ReadOnlySpan<byte> mark = value.Slice(Prefix.Length + (lane * MarkBytes), MarkBytes);
            read[lane] = new(BinaryPrimitives.ReadInt64LittleEndian(mark), new Guid(mark[sizeof(long)..], bigEndian: true));
        }
        return new(read);
    }

    public byte[] Write()
    {
        byte[] value = new byte[Bytes];
        Prefix.CopyTo(value);
        for (int lane = 0; lane < marks.Length; lane++)
        {
            Span<byte> mark = value.AsSpan(Prefix.Length + (lane * MarkBytes), MarkBytes);
            BinaryPrimitives.WriteInt64LittleEndian(mark, marks[lane].Number);
            marks[lane].Id.TryWriteBytes(mark[sizeof(long)..], bigEndian: true, out _);
        }
        return value;
    }

    public Position After(IEnumerable<OutboxRow> rows)
    {
        Mark[] next = [.. marks];
        foreach (OutboxRow row in rows)
        {
            next[row.Lane] = new(row.Number, row.Id);
        }
        return new(next);
    }
}
