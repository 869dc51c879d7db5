using System.Runtime.CompilerServices;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

public class DeletedTopicMemoryTests
{
    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    [Full]
    public async Task Topics_that_come_and_go_leave_nothing_in_memory(Durability durability)
    {
        const int Topics = 60;
        await using EngineRig rig = await EngineRig.StartAsync();
        TailMemory memory = rig.Broker.Engine.Core.Memory;
        NodeLog log = rig.Broker.Engine.Core.NodeLog;
        List<WeakReference> writers = [];
        for (int i = 0; i < Topics; i++)
        {
            TopicDescription topic = await rig.CreateTopicAsync($"t{i}", durability: durability);
            await rig.AppendAsync(topic, "a");
            if (i % 2 == 0)
            {
                await rig.TierAsync(topic);
            }
            writers.Add(WriterOf(rig, topic));
            await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, CancellationToken.None);
        }

        memory.RetainedCount.ShouldBe(0);
        memory.TotalBytes.ShouldBe(0);
        await Eventually.TrueAsync(() => log.Groups == 0);
        await Eventually.TrueAsync(() =>
        {
            rig.Broker.Uploads.Flush();
            GC.Collect();
            return writers.Count(w => w.IsAlive) <= 2; // The loops may still hold what they saw last.
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WriterOf(EngineRig rig, TopicDescription topic) =>
        new(rig.Broker.Engine.Led.Find(new TopicPartition(topic.Id, 0)));
}
