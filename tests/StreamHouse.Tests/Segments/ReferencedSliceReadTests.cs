using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Tests.Segments;

/// <summary>The batches of a referenced slice count from 0. Readers get them with the offsets and the epoch of the manifest row.</summary>
public sealed class ReferencedSliceReadTests : IDisposable
{
    private const int BlockBytes = 64 * 1024;
    private const long Base = 0x0102_0304_0506;
    private const int Epoch = 0x0708_090A;

    private readonly SegmentWorld _world = new(new SegmentCacheOptions { BlockBytes = BlockBytes });

    public void Dispose() => _world.Dispose();

    [Fact]
    public async Task A_header_is_filled_in_wherever_a_block_ends_in_it()
    {
        int overhead = SegmentWorld.Batch(0, 1, 0, valueBytes: 60_000).Length - 60_000;
        for (int inFirstBlock = 0; inFirstBlock <= 17; inFirstBlock++)
        {
            byte[] first = SegmentWorld.Batch(0, 1, 1000, epoch: 0, valueBytes: BlockBytes - SegmentLayout.HeaderBytes - overhead - inFirstBlock);
            byte[][] batches = [first, SegmentWorld.Batch(1, 3, 1000, epoch: 0), SegmentWorld.Batch(4, 1, 1000, epoch: 0)];
            (SegmentLayout.HeaderBytes + first.Length).ShouldBe(BlockBytes - inFirstBlock);
            SegmentRow row = await PutAsync(inFirstBlock, batches);

            // The second read would fail if the first had changed the cached blocks.
            (await _world.ReadAsync(row, Base, 1 << 20)).Bytes.ShouldBe(Shifted(batches));
            (await _world.ReadAsync(row, Base + 2, 1 << 20)).Bytes.ShouldBe(Shifted(batches[1..]));
        }
    }

    [Fact]
    public async Task The_index_of_a_large_slice_finds_offsets_and_timestamps()
    {
        byte[][] batches = [.. Enumerable.Range(0, 40).Select(i => SegmentWorld.Batch(2 * i, 2, 1000 * i, epoch: 0, valueBytes: 5000))];
        SegmentRow row = await PutAsync(1, batches);

        (byte[] bytes, long next) = await _world.ReadAsync(row, Base + 61, 1);
        bytes.ShouldBe(Shifted([batches[30]]));
        next.ShouldBe(Base + 62);
        (await _world.Reader.FindTimestampAsync(row, 30_005, 0, Ct)).ShouldBe(new OffsetResult(Base + 61, 30_010, Epoch));
        (await _world.Reader.FindTimestampAsync(row, 0, Base + 3, Ct)).ShouldBe(new OffsetResult(Base + 3, 1010, Epoch));
        (await _world.Reader.FindMaxTimestampAsync(row, 0, Ct)).ShouldBe(new OffsetResult(Base + 79, 39_010, Epoch));
    }

    [Fact]
    public async Task A_wrong_stored_offset_is_still_damage()
    {
        SegmentRow row = await PutAsync(1, [SegmentWorld.Batch(0, 2, 1000, epoch: 0)]);
        _world.Memory[row.Key][row.Position + 7] ^= 1;

        (await Should.ThrowAsync<BrokerException>(() => _world.ReadAsync(row, Base, 1 << 20))).Code.ShouldBe(BrokerErrorCode.DataDamaged);
    }

    private static byte[] Shifted(byte[][] batches) =>
    [
        .. batches.SelectMany(stored =>
        {
            byte[] batch = [.. stored];
            RecordBatchStamp.SetOffset(batch, Base + new RecordBatchView(stored).BaseOffset, Epoch);
            return batch;
        }),
    ];

    private async Task<SegmentRow> PutAsync(int objectNumber, byte[][] batches)
    {
        SegmentRow row = (await _world.PutAsync(SegmentWorld.Build(objectNumber, _world.Slice(0, 1, null, batches))))[0];
        return row with { BaseOffset = Base, EndOffset = Base + row.EndOffset, Epoch = Epoch, ByReference = true };
    }
}
