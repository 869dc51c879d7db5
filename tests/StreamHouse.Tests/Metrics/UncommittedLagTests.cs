using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Metrics;

/// <summary>The metric of lag in partitions without a commit is as fresh as in the others.</summary>
public sealed class UncommittedLagTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(200)]
    public async Task Metric_has_the_lag_of_the_status_however_many_groups_there_are(int groups)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        using MetricsCollector collector = new(rig.Metrics);
        TopicDescription topic = await rig.CreateTopicAsync(partitions: 100);
        await Task.WhenAll(Enumerable.Range(0, groups)
            .Select(group => rig.Store.CommitOffsetsAsync($"g{group}", [new GroupOffset(new(topic.Id, 1), 0, 0, null, default)], Ct)));
        await rig.Broker.Monitor.MeasureLagAsync(Ct);

        await rig.AppendAsync(topic, "a", "b", "c");
        for (int interval = 0; interval < 4; interval++)
        {
            await rig.Broker.Monitor.MeasureLagAsync(Ct);
        }

        (await rig.Broker.Server.MeasureUsageAsync(Ct)).Lag.Records.ShouldBe(3 * groups);
        collector.Collect().Single(family => family.Name == "streamhouse_consumer_lag").Series.Sum(s => s.ReadValue()).ShouldBe(3 * groups);
    }
}
