using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Regions;

public sealed class LastRecordSearchTests
{
    [Fact]
    public async Task The_last_record_and_its_whole_gap_are_found_wherever_reads_end()
    {
        SimRandom random = new(1);
        for (int round = 0; round < 300; round++)
        {
            (int records, int gaps) = (random.Between(0, 40), random.Between(1, 30));
            byte[][] log = [.. Enumerable.Range(0, records + gaps).Select(offset => BatchAt(offset, offset < records, random))];
            LastRecordSearch search = new((0, log.Length), log.Length, 1 << 20, (from, look) =>
                Task.FromResult(look(log.Skip((int)from).Take(random.Between(1, 8)).SelectMany(batch => batch).ToArray(), [])));

            Fingerprint found = (await search.RunAsync())!;

            (found.Offset, found.HasRecord, found.EmptyUntil).ShouldBe((records - 1, records > 0, log.Length));
        }
    }

    private static byte[] BatchAt(long offset, bool hasRecord, SimRandom random)
    {
        byte[] batch = new byte[RecordBatchLayout.Records];
        RecordBatchRewriter.WriteEmpty(batch, offset, 1, leaderEpoch: -1);
        long number = offset;
        batch = hasRecord ? RecordMaker.Make("test", ref number, 1, 20, 0, random, producerId: -1, sequence: -1).Bytes : batch;
        RecordBatchStamp.SetBaseOffset(batch, offset);
        return batch;
    }
}
