using StreamHouse.Records;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Records;

/// <summary>The quick check of usual batches must never disagree with the reader.</summary>
public sealed class PlainRecordsTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(200, 100)]
    [InlineData(9000, 1)]
    [InlineData(2, 100_000)]
    public void Usual_batches_take_the_quick_way(int records, int valueBytes) =>
        IsPlain(EngineRig.Batch([.. Enumerable.Repeat(new string('v', valueBytes), records)])).ShouldBeTrue();

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    [InlineData(long.MaxValue)]
    public void Changed_bytes_are_accepted_only_if_the_reader_finds_the_same(long timestamp)
    {
        byte[] valid = EngineRig.Batch(["", "a", new string('\0', 70), "\u0002\u0001"], timestamp: timestamp);
        int accepted = 0;
        for (int at = RecordBatchLayout.Attributes; at < valid.Length; at++)
        {
            byte[] changed = [.. valid];
            for (int value = 0; value <= byte.MaxValue; value++)
            {
                changed[at] = (byte)value;
                accepted += IsPlain(changed) ? 1 : 0;
            }
        }
        accepted.ShouldBePositive();
    }

    [Fact]
    public void No_truncated_batch_is_accepted()
    {
        byte[] valid = EngineRig.Batch(["a", new string('v', 9000), ""]);
        for (int end = RecordBatchLayout.Records; end < valid.Length; end++)
        {
            PlainRecords.TryCheck(new RecordBatchView(valid), valid.AsSpan(RecordBatchLayout.Records..end), out _).ShouldBeFalse();
        }
    }

    private static bool IsPlain(byte[] batch)
    {
        RecordBatchView view = new(batch);
        ReadOnlySpan<byte> payload = batch.AsSpan(RecordBatchLayout.Records);
        if (!PlainRecords.TryCheck(view, payload, out RecordBatchContent quick))
        {
            return false;
        }
        NoWatch none = default;
        RecordBatchError error = RecordBatchValidator.CheckRecords(
            batch, RecordBatchOrigin.Producer, new RecordReader(view, payload), ref none, out RecordBatchContent full);
        Assert.Equal((RecordBatchError.None, quick), (error, full));
        return true;
    }
}
