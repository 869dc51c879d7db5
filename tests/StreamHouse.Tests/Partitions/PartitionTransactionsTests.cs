using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Tests.Partitions;

public sealed class PartitionTransactionsTests
{
    private static readonly Lease Empty = new(default, 1, 1, null, null, 0, 0, false);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_logs_agree_with_a_model_through_uploads_and_changes_of_the_leader(int seed)
    {
        Random random = new(seed);
        List<(long Producer, long First, long Marker, bool IsAborted)> all = [];
        List<AbortedRow> stored = [];
        Lease lease = Empty;
        PartitionTransactions transactions = new(lease);
        (long end, long visible) = (0, 0);
        for (int step = 0; step < 8000; step++)
        {
            long producer = random.Next(5);
            int open = all.FindLastIndex(t => t.Producer == producer && t.Marker == long.MaxValue);
            bool? commits = random.Next(3) == 0 ? random.Next(2) == 0 : null;
            transactions.Add(new RecordBatchView(Batch(producer, end, commits)));
            if (commits is null && open < 0)
            {
                all.Add((producer, end, long.MaxValue, false));
            }
            else if (commits is not null && open >= 0)
            {
                all[open] = all[open] with { Marker = end, IsAborted = !commits.Value };
            }
            end++;
            bool moves = random.Next(4000) == 0;
            visible = moves ? end : random.NextInt64(visible, end + 1);
            transactions.Show(visible);
            if (moves || random.Next(20) == 0)
            {
                long tiered = moves ? end : random.NextInt64(lease.EndOffset, visible + 1);
                SliceTransactions? slice = transactions.Seal(lease.EndOffset, tiered);
                stored.AddRange(slice?.Aborted ?? []);
                lease = lease with
                {
                    EndOffset = tiered, OpenTransactions = slice?.Open ?? lease.OpenTransactions,
                    AbortedEndOffset = slice?.AbortedEndOffset ?? lease.AbortedEndOffset,
                };
                lease.FirstOpenOffset.ShouldBe(FirstOpenBelow(tiered));
                transactions.MarkTiered(tiered);
                transactions = moves ? new PartitionTransactions(lease) : transactions;
                CheckAborted(random.NextInt64(visible + 1));
            }
            transactions.FirstOpenBelow(visible).ShouldBe(FirstOpenBelow(visible));
        }
        stored.Count.ShouldBeGreaterThan(PartitionTransactions.TieredAbortedMax);
        stored.ShouldAllBe(row => all.TrueForAll(t => t.Marker < row.Transaction.LastOffset || t.First >= row.StableOffset));

        long? FirstOpenBelow(long offset) => all.Where(t => t.First < offset && t.Marker >= offset).Min(t => (long?)t.First);

        void CheckAborted(long from)
        {
            long to = from + 10;
            IEnumerable<AbortedTransaction> old = from >= transactions.AbortedKnownFrom ? []
                : stored.Select(row => row.Transaction).Where(t => t.LastOffset >= from && t.FirstOffset < to);
            old.Union(transactions.ListAborted(from, to) ?? []).Select(t => t.FirstOffset).Order().ShouldBe(
                all.Where(t => t.IsAborted && t.Marker >= from && t.Marker < visible && t.First < to).Select(t => t.First));
        }
    }

    private static byte[] Batch(long producer, long offset, bool? commits)
    {
        System.Buffers.ArrayBufferWriter<byte> output = new();
        if (commits is { } isCommit)
        {
            new ControlRecord(isCommit ? ControlRecordType.Commit : ControlRecordType.Abort, 1).WriteBatch(output, 0, producer, 0);
        }
        else
        {
            using RecordBatchBuilder builder = new();
            builder.Add(0, default, "x"u8);
            builder.Build(new RecordBatchOptions { ProducerId = producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }, output);
        }
        byte[] batch = output.WrittenSpan.ToArray();
        RecordBatchStamp.SetOffset(batch, offset, 1);
        return batch;
    }
}
