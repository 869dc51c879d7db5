using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using StreamHouse.Records;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Actors;

/// <summary>Creates batches of records that are unique in a run, and identifies them again.</summary>
internal static class RecordMaker
{
    private const ulong Prime = 0x9FB21C651E98DF25;
    private const int LikelyRecordBytes = 128;

    /// <summary>Creates a batch that is ready to send, with the hashes of its records.</summary>
    public static MadeBatch Make(
        string producer, ref long next, int count, int paddingMax, long timestamp, SimRandom random, long producerId, int sequence, short epoch = 0,
        bool isTransactional = false)
    {
        using RecordBatchBuilder builder = new();
        ulong[] hashes = new ulong[count];
        byte[] key = Encoding.ASCII.GetBytes(producer);
        for (int i = 0; i < count; i++)
        {
            string text = string.Create(CultureInfo.InvariantCulture, $"{producer}/{next++}/");
            byte[] value = new byte[text.Length + random.Next(paddingMax + 1)];
            random.Fill(value);
            Encoding.ASCII.GetBytes(text, value);
            builder.Add(timestamp + i, key, value);
            hashes[i] = Hash(key, value);
        }
        byte[] batch = builder.Build(new RecordBatchOptions
        {
            ProducerId = producerId,
            ProducerEpoch = producerId < 0 ? (short)-1 : epoch,
            BaseSequence = producerId < 0 ? -1 : sequence,
            IsTransactional = isTransactional,
        }).ToArray();
        return new MadeBatch(batch, hashes, sequence);
    }

    /// <summary>Returns the hash that identifies a record.</summary>
    public static ulong Hash(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ulong hash = Hash(14695981039346656037, key);
        return Hash((hash ^ (ulong)key.Length) * Prime, value);
    }

    // Hashes eight bytes at a time, because a run hashes every record many times.
    private static ulong Hash(ulong hash, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            hash = BitOperations.RotateLeft((hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes)) * Prime, 29);
        }
        foreach (byte b in bytes)
        {
            hash = (hash ^ b) * Prime;
        }
        return (hash ^ (hash >> 32)) * Prime;
    }

    /// <summary>Reads complete batches: offset and hash of each record, in order.</summary>
    public static List<(long Offset, ulong Hash)> Read(ReadOnlySpan<byte> batches)
    {
        List<(long, ulong)> found = new(batches.Length / LikelyRecordBytes);
        using RecordBatchReader reader = new();
        for (int at = 0; at < batches.Length;)
        {
            int size = (int)new RecordBatchView(batches[at..]).SizeBytes;
            RecordReader records = reader.Open(batches.Slice(at, size));
            bool isMarker = new RecordBatchView(batches[at..]).IsControl;
            while (records.Read())
            {
                ref readonly StreamHouse.Records.Record record = ref records.Current;

                // Markers of different producers look alike.
                found.Add((record.Offset, Hash(record.Key.Span, record.Value.Span) + (isMarker ? (ulong)record.Offset : 0)));
            }
            at += size;
        }
        return found;
    }
}

/// <summary>A batch and the hashes of its records.</summary>
internal sealed record MadeBatch(byte[] Bytes, ulong[] Hashes, int Sequence)
{
    /// <summary>Sequence of the record after the last.</summary>
    public int NextSequence => Sequence + Hashes.Length;

    /// <summary>The same records under another epoch and sequence.</summary>
    public MadeBatch With(short epoch, int sequence)
    {
        byte[] bytes = [.. Bytes];
        BinaryPrimitives.WriteInt16BigEndian(bytes.AsSpan(RecordBatchLayout.ProducerEpoch), epoch);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(RecordBatchLayout.BaseSequence), sequence);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(RecordBatchLayout.Crc), Crc32C.Compute(bytes.AsSpan(RecordBatchLayout.Attributes)));
        return new MadeBatch(bytes, Hashes, sequence);
    }
}
