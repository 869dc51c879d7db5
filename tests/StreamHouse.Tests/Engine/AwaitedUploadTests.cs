using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>The engine ends the pacing of uploads while an append waits for one.</summary>
public sealed class AwaitedUploadTests
{
    [Theory]
    [InlineData(Durability.Local, 1, false)]
    [InlineData(Durability.Local, 40, true)]
    [InlineData(Durability.Object, 1, true)]
    public void Uploads_are_awaited_by_object_topics_and_by_a_full_tail(Durability durability, int batches, bool areAwaited) =>
        OneThread.Simulate(async () =>
        {
            await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new() { UntieredBytesMax = 16 << 20 } });
            TopicDescription topic = await rig.CreateTopicAsync(durability: durability);
            byte[] batch = EngineRig.Batch([new string('x', 500_000)]);
            rig.Objects.Close();

            Task<AppendResult[]> appends = TaskWaits.AllAsync(Enumerable.Range(0, batches).Select(_ => rig.Append(topic, batch)));
            await Task.Delay(TimeSpan.FromSeconds(1), OneThread.Clock!);

            rig.Broker.AreUploadsAwaited().ShouldBe(areAwaited);
            rig.Objects.Open();
            await appends;
            await OneThread.UntilAsync(() => !rig.Broker.AreUploadsAwaited());
        });
}
