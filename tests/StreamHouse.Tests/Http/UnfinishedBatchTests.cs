using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Reading;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Http;

public sealed class UnfinishedBatchTests
{
    private const int Records = 4, ValueBytes = 64 << 10;

    private readonly ManualTimeProvider _clock = new();
    private readonly FetchMemory _memory;
    private readonly UnfinishedBatches _batches;

    public UnfinishedBatchTests()
    {
        // It has room for one batch.
        _memory = new(24 * Records * ValueBytes, _clock);
        _batches = new(_memory, _clock);
    }

    [Fact]
    public void Only_the_first_page_decompresses_and_the_last_one_frees_the_memory()
    {
        byte[] batch = Pack(first: 10);
        ReadOne(batch, offset: 0, mayDecompress: true).ShouldBe(10);
        _memory.Held.ShouldBeGreaterThan(Records * ValueBytes);

        Enumerable.Range(1, Records - 1).Select(offset => ReadOne(batch, offset, mayDecompress: false)).ShouldBe([11, 12, 13]);

        _memory.Held.ShouldBe(0);
    }

    [Fact]
    public async Task Other_batch_at_the_same_offset_has_its_own_records_and_the_memory_is_limited_and_freed()
    {
        ReadOne(Pack(first: 10), offset: 0, mayDecompress: true);
        long held = _memory.Held;

        ReadOne(Pack(first: 20), offset: 1, mayDecompress: true).ShouldBe(21);

        _memory.Held.ShouldBe(held);
        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(UnfinishedBatches.SweepInterval);
            return _memory.Held == 0;
        });
    }

    private static byte[] Pack(byte first)
    {
        using RecordBatchBuilder builder = new();
        byte[] value = new byte[ValueBytes];
        for (int i = 0; i < Records; i++)
        {
            value[0] = (byte)(first + i);
            builder.Add(1, default, value);
        }
        return builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray();
    }

    private int ReadOne(byte[] batch, long offset, bool mayDecompress)
    {
        using RecordBatchReader reader = new(mayDecompress ? 2 * Records * ValueBytes : 0);
        OneRecord sink = new();
        FetchedRecords.ReadInto(batch, default, new AbortedFilter([]), offset, reader, sink, room: null, _batches).ShouldBe(offset + 1);
        return sink.FirstByte;
    }

    private sealed class OneRecord : IRecordSink
    {
        public byte FirstByte { get; private set; }

        public bool Take(in StreamHouse.Records.Record record)
        {
            FirstByte = record.Value.Span[0];
            return false;
        }
    }
}
