using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

public class IdleMemoryTests
{
    [Fact]
    public async Task Uploaded_batches_leave_memory_when_no_more_follow()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TailMemory memory = rig.Broker.Engine.Core.Memory;
        TopicDescription topic = await rig.CreateTopicAsync("t");
        await rig.AppendAsync(topic, "a", "b");
        await rig.TierAsync(topic);
        rig.Broker.FreeIdleMemory();
        memory.TotalBytes.ShouldBeGreaterThan(0, "readers may still want them");

        for (int i = 0; i < 6; i++)
        {
            rig.Broker.FreeIdleMemory();
        }

        memory.TotalBytes.ShouldBe(0);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:a", "1:b"]);
    }

    [Fact]
    public async Task Uploaded_records_stay_in_memory_while_the_object_store_is_away()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, new string('a', 20_000)); // Too large to share memory with the next record.
        await rig.TierAsync(topic);
        rig.Objects.Failing = (new ObjectStoreException("503, says the test"), false);
        await rig.AppendAsync(topic, "b");
        int puts = rig.Objects.Puts;
        rig.Broker.Uploads.Flush();
        await Eventually.TrueAsync(() => rig.Objects.Puts >= puts + 2);

        for (int i = 0; i < 10; i++)
        {
            rig.Broker.FreeIdleMemory();
        }

        int reads = rig.Stored.Reads;
        (await rig.ReadAllAsync(topic)).Count.ShouldBe(2);
        rig.Stored.Reads.ShouldBe(reads, "nobody can read objects now");
    }
}
