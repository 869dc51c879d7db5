using System.Text.RegularExpressions;
using StreamHouse.Records;
using StreamHouse.Records.Compression;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Records;

/// <summary>The readers of a server take turns with batches that decompress to much.</summary>
public sealed class UnpackingTurnsTests
{
    private const int LargeBytes = 9 << 20;

    private readonly UnpackingTurns _turns = new(1, Timeout.InfiniteTimeSpan);

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Large_batches_wait_for_each_other_and_small_ones_pass(CompressionCodec codec)
    {
        using RecordBatchReader first = Reader(_turns);
        using RecordBatchReader small = Reader(_turns);
        Check(first, Batch(codec, LargeBytes, 0), LargeBytes, 0);

        Task[] others = [.. Enumerable.Range(1, 4).Select(fill => OnThread(() =>
        {
            using RecordBatchReader reader = Reader(_turns);
            Check(reader, Batch(codec, LargeBytes, fill), LargeBytes, fill);
            _turns.Running.ShouldBe(1);
        }))];
        await Eventually.TrueAsync(() => _turns.Waiting == others.Length);
        Check(small, Batch(codec, 1 << 20, 9), 1 << 20, 9);
        first.Clear();

        await Task.WhenAll(others).WaitAsync(Eventually.Limit, Ct);
        _turns.Running.ShouldBe(0);
    }

    [Fact]
    public void A_turn_ends_with_the_next_batch_and_after_a_refusal()
    {
        using (RecordBatchReader reader = new(LargeBytes, _turns))
        {
            Check(reader, Batch(CompressionCodec.Gzip, LargeBytes / 2, 1), LargeBytes / 2, 1);
            Check(reader, Batch(CompressionCodec.Gzip, 1000, 2), 1000, 2);
            _turns.Running.ShouldBe(0);

            reader.TryOpen(Batch(CompressionCodec.Gzip, LargeBytes, 3), out _).ShouldBe(RecordBatchError.DecompressionTooLarge);
        }

        _turns.Running.ShouldBe(0);
    }

    [Fact]
    public async Task A_turn_that_never_ends_does_not_stop_the_others_for_good()
    {
        UnpackingTurns turns = new(1, TimeSpan.FromMilliseconds(1));
        turns.Begin();

        await OnThread(() => turns.Begin()).WaitAsync(Eventually.Limit, Ct);

        turns.Running.ShouldBe(2);
    }

    [Fact]
    public void A_log_stays_readable_on_a_server_that_accepts_only_smaller_batches()
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(1 << 20);

        Check(reader, Batch(CompressionCodec.Zstd, LargeBytes, 1), LargeBytes, 1);
    }

    [Theory]
    [InlineData("Broker")]
    [InlineData("Services")]
    [InlineData("Registry")]
    [InlineData("FrontEnds.Kafka")]
    [InlineData("FrontEnds.Grpc")]
    [InlineData("FrontEnds.Http")]
    public void Every_reader_of_a_server_takes_turns(string project)
    {
        Regex own = new(@"new RecordBatchReader\(|RecordBatchReader \w+( \{ get; \})? = new\(");

        Directory.GetFiles(Repository.PathOf($"src/StreamHouse.{project}"), "*.cs", SearchOption.AllDirectories)
            .Where(file => own.IsMatch(File.ReadAllText(file))).ShouldBeEmpty("Use ServerReaders.");
    }

    private static RecordBatchReader Reader(UnpackingTurns turns) => new(RecordBatchReader.DefaultDecompressedBytesMax, turns);

    private static Task OnThread(Action work) => Task.Factory.StartNew(work, Ct, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static byte[] Batch(CompressionCodec codec, int bytes, int fill)
    {
        byte[] value = new byte[bytes];
        Array.Fill(value, (byte)fill);
        using RecordBatchBuilder builder = new();
        builder.Add(1000, default, value);
        return builder.Build(new RecordBatchOptions { Codec = codec }).ToArray();
    }

    private static void Check(RecordBatchReader reader, byte[] batch, int bytes, int fill)
    {
        RecordReader records = reader.Open(batch);
        records.MoveNext().ShouldBeTrue();
        records.Current.Value.Span.Count((byte)fill).ShouldBe(bytes);
    }
}
