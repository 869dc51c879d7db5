using StreamHouse.Records;
using StreamHouse.Records.Compression;

namespace StreamHouse.Races.Workloads;

/// <summary>More threads than turns decompress large batches. A turn's array passes from one to the next, so each checks all its bytes.</summary>
internal static class UnpackingWorkload
{
    private const int Turns = 2;
    private const int Readers = 5;

    public static async Task RunAsync(Load load)
    {
        // No extra turn begins, so a lost wake-up stops the step.
        UnpackingTurns turns = new(Turns, Timeout.InfiniteTimeSpan);
        byte[][] batches = [.. Enumerable.Range(1, Readers).Select(Build)];
        load.Add("unpack", async () =>
        {
            await Task.WhenAll(batches.Select((batch, i) => Task.Factory.StartNew(
                () => Read(turns, batch, i + 1), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
            (turns.Running, turns.Waiting).ShouldBe((0, 0));
        });
        await load.RunAsync();
    }

    private static byte[] Build(int reader)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(0, default, Enumerable.Repeat((byte)reader, UnpackingTurns.FreeBytes + reader).ToArray());
        return builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray();
    }

    private static void Read(UnpackingTurns turns, byte[] batch, int reader)
    {
        using RecordBatchReader batches = new(RecordBatchReader.DefaultDecompressedBytesMax, turns);
        for (int read = 0; read < 4; read++)
        {
            RecordReader records = batches.Open(batch);
            turns.Running.ShouldBeInRange(1, Turns);
            records.MoveNext().ShouldBeTrue();
            ReadOnlySpan<byte> value = records.Current.Value.Span;
            (value.Length, value.IndexOfAnyExcept((byte)reader)).ShouldBe((UnpackingTurns.FreeBytes + reader, -1));
            batches.Clear();
        }
    }
}
