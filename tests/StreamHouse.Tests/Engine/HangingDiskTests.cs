using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public sealed class HangingDiskTests
{
    [Fact]
    public void A_server_is_not_ready_while_a_write_to_its_log_hangs() => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicWithRecordAsync("a");
        rig.Log.Close();
        Task<AppendResult> answer = rig.Append(topic, EngineRig.Batch(["b"]));

        await OneThread.PassAsync(6000);

        HealthReport hanging = await rig.Broker.Server.CheckHealthAsync(Ct);
        (hanging.WantsClients, hanging.Checks[^1].Name).ShouldBe((false, HealthCheck.Disk));
        rig.Log.Open();
        await answer;
        (await rig.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
    });
}
