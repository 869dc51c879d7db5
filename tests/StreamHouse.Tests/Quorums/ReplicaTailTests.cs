using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Quorums;

public sealed class ReplicaTailTests
{
    [Fact]
    public void An_entry_has_the_bytes_of_version_1_and_another_version_is_refused()
    {
        byte[] bytes = new TailEntry(TailEntryKind.Batch, 7, 258, "ab"u8.ToArray()).Encode().ToArray();

        Convert.ToHexString(bytes).ShouldBe("0102" + "0700000000000000" + "0201000000000000" + "6162");
        bytes[0] = 2;
        Should.Throw<InvalidOperationException>(() => TailEntry.Decode(bytes)).Message.ShouldContain("newer program");
    }

    [Fact]
    public void A_gap_another_epoch_and_a_late_opening_are_skipped()
    {
        ReplicaTail tail = new(new FailureLatch());
        TailEntry[] log = [Open(2, 10), Batch(2, 10), Batch(2, 12), Batch(1, 11), Batch(3, 11), Open(2, 11), Open(1, 0), Batch(2, 11)];

        log.Select((entry, i) => tail.TryApply(i + 1, entry)).ToList().ShouldBe([true, true, false, false, false, false, false, true]);

        (tail.Epoch, tail.Start, tail.End).ShouldBe((2, 10, 12));
        (tail.EndAt(1), tail.EndAt(7), tail.EndAt(8)).ShouldBe((10, 11, 12));
    }

    [Fact]
    public void Each_snapshot_and_the_entries_after_it_give_the_same_tail()
    {
        TailEntry[] log = [Open(1, 0), Batch(1, 0), Batch(1, 1), Batch(1, 2), Open(2, 1), Batch(2, 3), Tiered(2), Tiered(4), Open(3, 9), Batch(3, 9)];
        ReplicaTail tail = new(new FailureLatch());
        List<long> snapshots = [];
        for (int applied = 1; applied <= log.Length; applied++)
        {
            tail.TryApply(applied, log[applied - 1]);
            if (tail.TryTakeSnapshot(out long index, out ReadOnlyMemory<byte> snapshot))
            {
                ReplicaTail restored = new(new FailureLatch());
                restored.Restore(snapshot);
                for (long next = index + 1; next <= applied; next++)
                {
                    restored.TryApply(next, log[next - 1]);
                }
                (restored.Epoch, restored.Start, restored.End).ShouldBe((tail.Epoch, tail.Start, tail.End));
                snapshots.Add(index);
            }
        }
        snapshots.ShouldBe([1, 2, 3, 8, 9]);
    }

    private static TailEntry Open(long epoch, long tieredEnd) => new(TailEntryKind.Open, epoch, tieredEnd);

    private static TailEntry Tiered(long end) => new(TailEntryKind.Tiered, 0, end);

    private static TailEntry Batch(long epoch, long offset)
    {
        // The tail reads only the number of records, which ends the header.
        byte[] header = new byte[RecordBatchLayout.Records];
        header[^1] = 1;
        return new(TailEntryKind.Batch, epoch, offset, header);
    }
}
