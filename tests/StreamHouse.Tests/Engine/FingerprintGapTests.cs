using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Records;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public sealed class FingerprintGapTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(7)]
    public void Records_in_the_gap_are_noticed_wherever_the_source_begins(long logStart)
    {
        Fingerprint gap = new Fingerprint(2, 0) { EmptyUntil = 10 }.GapFrom(logStart)!;
        byte[] batch = EngineRig.Batch(["a", "b", "c", "d", "e"]);
        RecordBatchStamp.SetBaseOffset(batch, 5);
        long from = gap.FirstOffset;

        gap.Compare(new(10, logStart, null, []), batch, ref from, 1 << 20).ShouldBe(Likeness.Other);
    }

    [Theory]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void The_same_record_belongs_to_another_history_if_the_source_has_aborted_it(long abortedProducer, bool isOther)
    {
        Fingerprint last = Fingerprint.OfLast(EngineRig.Batch(["a"]), 1, 1 << 20)!;
        byte[] batch = TestBatch.Transactional("a", producer: 7);
        long from = last.FirstOffset;

        last.Compare(new(2, 0, null, [new(abortedProducer, 0)]), batch, ref from, 1 << 20).ShouldBe(isOther ? Likeness.Other : Likeness.Same);
    }

    [Fact]
    public void Records_in_the_gap_are_noticed_in_the_batch_of_the_last_record()
    {
        Fingerprint last = Fingerprint.OfLast(EngineRig.Batch(["a"]), 1, 1 << 20)! with { EmptyUntil = 3 };
        long from = last.FirstOffset;

        last.Compare(new(3, 0, null, []), EngineRig.Batch(["a", "b", "c"]), ref from, 1 << 20).ShouldBe(Likeness.Other);
    }
}
