using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Segments;

public class DamagedObjectsTests : IDisposable
{
    private readonly LogLines _log = new() { LevelMin = LogLevel.Warning };

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task A_missing_object_is_reported_to_the_reader_in_the_log_as_a_metric_and_by_health()
    {
        BrokerOptions options = EngineRig.Options with { Tail = new TailOptions { RetainedBytesMax = 0 } };
        await using EngineRig rig = await EngineRig.StartAsync(options, loggers: _log);
        TopicDescription topic = await rig.CreateTopicAsync("orders");
        await rig.AppendAsync(topic, "a", "b");
        await rig.TierAsync(topic);
        string key = rig.Segments().ShouldHaveSingleItem();
        rig.Read("streamhouse.damaged_objects").ShouldBe(0);
        await rig.Stored.DeleteAsync(key, CancellationToken.None);

        for (int i = 0; i < 3; i++)
        {
            using FetchResult read = await rig.FetchAsync(topic, 0);
            read.Partitions[0].Error.ShouldBe(BrokerErrorCode.DataDamaged);
            read.Partitions[0].Message!.ShouldContain(key);
        }

        _log.All.Where(l => l.Contains(key)).ShouldHaveSingleItem()
            .ShouldStartWith($"Warning: orders/0 cannot be read from offset 0 up to 2, because object {key}");
        rig.Read("streamhouse.damaged_objects").ShouldBe(1);
        HealthReport health = await rig.Broker.Server.CheckHealthAsync(CancellationToken.None);
        (health.State, health.WantsClients, health.Checks[^1].Name).ShouldBe((HealthState.Degraded, true, HealthCheck.Damage));
    }

    [Fact]
    public void Kafka_consumers_get_an_error_that_they_pass_to_their_application() =>
        KafkaErrors.OfFetch(BrokerErrorCode.DataDamaged).ShouldBe(KafkaErrorCode.CorruptMessage);

    [Fact]
    public void A_lost_bucket_does_not_fill_the_log()
    {
        ManualTimeProvider clock = new();
        DamagedObjects objects = new(_ => null, clock, _log);
        SegmentRow[] rows = [.. Enumerable.Range(0, 50).Select(Row)];
        ReportAll();
        ReportAll();
        _log.All.Length.ShouldBe(DamagedObjects.WarningsMax);
        objects.Count.ShouldBe(50);

        clock.Advance(TimeSpan.FromMinutes(1));
        ReportAll();
        _log.All.Length.ShouldBe(2 * DamagedObjects.WarningsMax);

        clock.Advance(DamagedObjects.Remembered);
        objects.Count.ShouldBe(0);

        void ReportAll()
        {
            foreach (SegmentRow row in rows)
            {
                objects.Report(row, "says the test");
            }
        }
    }

    private static SegmentRow Row(int number) => new(
        SegmentWorld.Partition(0), number, number + 1, 1, SegmentWorld.ObjectId(number), $"k{number}", 100, 0, 50, 0, 1, DateTimeOffset.UnixEpoch);
}
