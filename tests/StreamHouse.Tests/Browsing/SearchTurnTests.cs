using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Compression;
using StreamHouse.Services.Browsing.Scanning;
using StreamHouse.Services.Budgets;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Tests.Browsing;

public sealed class SearchTurnTests
{
    [Fact]
    public async Task A_slow_search_lets_other_readers_unpack_between_its_records()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        TopicDescription topic = await rig.Engine.CreateTopicAsync("large");
        await rig.Engine.Append(topic, Batch());
        (UnpackingTurns turns, ManualTimeProvider clock) = (new(1, Timeout.InfiniteTimeSpan), new());
        using ChunkReader search = new(rig.Engine.Broker, rig.CallerOf("admin"), topic, new FetchMemory(1 << 20, clock), clock, Ct)
        {
            Reader = new(16 << 20, turns),
        };
        List<long> order = [];
        Thread other = new(() =>
        {
            byte[] array = turns.Begin();
            order.Add(-1);
            turns.End(array);
        });

        await search.ReadAsync(0, 0, new(0, 4), ChunkReader.BytesMax, Visit);

        other.Join();
        order.ShouldBe([0, 1, -1, 2, 3]);

        bool Visit(in Record record)
        {
            order.Add(record.Offset);
            if (record.Offset == 0)
            {
                other.Start();
                Eventually.True(() => turns.Waiting == 1);
            }
            clock.Advance(ChunkReader.Time / 2);
            return true;
        }
    }

    private static byte[] Batch() => TestBatch.Of(Enumerable.Repeat(new TestRecord(new byte[1 << 20]), 4), new() { Codec = CompressionCodec.Zstd });
}
