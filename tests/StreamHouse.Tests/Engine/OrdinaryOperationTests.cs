using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>What users do every day logs no error, and counts no fault.</summary>
public sealed class OrdinaryOperationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Topic_that_is_deleted_during_a_commit_has_not_lost_its_lease(bool byAnotherServer)
    {
        LogLines log = new();
        await using EngineRig rig = await EngineRig.StartAsync(loggers: log);
        long faults = 0;
        using MeterListener counters = CountFaults(rig, count => Interlocked.Add(ref faults, count));
        TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
        TaskCompletionSource deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.BeforeCommit = async _ =>
        {
            rig.Metadata.BeforeCommit = null;
            await (byAnotherServer ? rig.Store.DeleteTopicAsync(topic.Id, Ct) : rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct));
            deleted.SetResult();
        };

        (await rig.Append(topic, EngineRig.Batch(["x"]))).Error.ShouldNotBe(BrokerErrorCode.None);
        await deleted.Task;
        await rig.AppendAsync(await rig.CreateTopicAsync("next", durability: Durability.Object), "y");
        await rig.RestartAsync();

        log.All.ShouldNotContain(line => line.StartsWith("Error", StringComparison.Ordinal));
        faults.ShouldBe(0);
    }

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task Changes_of_topics_under_writes_and_reads_are_no_faults(Durability durability)
    {
        LogLines log = new();
        await using EngineRig rig = await EngineRig.StartAsync(loggers: log);
        long faults = 0;
        using MeterListener counters = CountFaults(rig, count => Interlocked.Add(ref faults, count));

        for (int round = 0; round < 5; round++)
        {
            TopicDescription topic = await rig.CreateTopicAsync(durability: durability);
            await rig.AppendAsync(topic, "a", "b");
            List<Task<AppendResult>> writes = [rig.Append(topic, EngineRig.Batch(["c"], producer: 7, sequence: 0))];
            await rig.Broker.TopicAdmin.AddPartitionsAsync(topic.Id, 2, Ct);
            await rig.Broker.Partitions.DeleteRecordsAsync(new TopicPartition(topic.Id, 0), 1, Ct);
            (await rig.ReadAllAsync(topic, offset: 1))[0].ShouldBe("1:b");
            writes.Add(rig.Append(topic, EngineRig.Batch(["d"])));
            await rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct);
            await Task.WhenAll(writes);
        }
        await rig.RestartAsync();

        log.All.ShouldNotContain(line => line.StartsWith("Error", StringComparison.Ordinal));
        (faults, rig.Read("streamhouse.partitions.offline")).ShouldBe((0, 0));
    }

    private static MeterListener CountFaults(EngineRig rig, Action<long> add)
    {
        MeterListener counters = new()
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter == rig.Metrics.Meter
                    && instrument.Name is "streamhouse.commit.slices.fenced" or "streamhouse.background.failures" or "streamhouse.failovers")
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        counters.SetMeasurementEventCallback<long>((_, count, _, _) => add(count));
        counters.Start();
        return counters;
    }
}
