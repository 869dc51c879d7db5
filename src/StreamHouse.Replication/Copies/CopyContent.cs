using StreamHouse.Broker.Uploads;
using StreamHouse.Records;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Copies;

/// <summary>The bytes of a new object. They stay valid until <see cref="Release"/>, because slow copies outlast their PUT.</summary>
/// <param name="Replicated">The ranges that other nodes may have already.</param>
internal sealed record CopyContent(IReadOnlyList<ReadOnlyMemory<byte>> Pieces, uint Checksum, TailRange[] Replicated, Action Release)
{
    public long Bytes => Pieces.Sum(static piece => (long)piece.Length);

    public static CopyContent Keep(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        if (pieces is TailContent tails)
        {
            tails.Retain();
            return new(tails, tails.ComputeChecksum(), tails.ListReplicated(), tails.Release);
        }
        var joined = RentedBytes.Join(pieces);
        return new([joined.Memory], Crc32C.Compute(joined.Memory.Span), [], joined.Dispose);
    }

    /// <summary>Returns the bytes outside some ranges, which are in the order of their positions.</summary>
    public List<ReadOnlyMemory<byte>> Without(ReadOnlySpan<TailRange> ranges)
    {
        List<ReadOnlyMemory<byte>> rest = [];
        long position = 0;
        foreach (ReadOnlyMemory<byte> piece in Pieces)
        {
            while (ranges is [var passed, ..] && passed.Position + passed.Bytes <= position)
            {
                ranges = ranges[1..];
            }

            // A range begins with a piece, but can end within one.
            long covered = ranges is [var range, ..] && range.Position <= position ? range.Position + range.Bytes - position : 0;
            if (covered < piece.Length)
            {
                rest.Add(piece[(int)covered..]);
            }
            position += piece.Length;
        }
        return rest;
    }
}
