using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Transactions;

/// <summary>The loop of the node log's writer runs on the device's thread, whichever batch has started it.</summary>
public sealed class MarkerLogThreadTests
{
    private const int Frames = 50;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Busy_log_writes_the_batches_of_plain_producers_on_its_own_thread(bool beginsWithMarker)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        ProducerIdentity producer = await rig.Broker.Transactions.InitAsync("x", TimeSpan.FromMinutes(1), null, Ct);
        await rig.Broker.Transactions.AddPartitionsAsync("x", producer, [new(topic.Id, 0)], Ct);
        ConcurrentQueue<string?> threads = [];

        using MeterListener syncs = new();
        syncs.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == rig.Metrics.Meter && instrument.Name == "streamhouse.nodelog.sync.duration")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };

        // The loop reports each sync. A plain batch arrives then, so the loop does not end.
        syncs.SetMeasurementEventCallback<double>((instrument, seconds, tags, state) =>
        {
            threads.Enqueue(Thread.CurrentThread.Name);
            if (threads.Count < Frames)
            {
                _ = rig.Append(topic, EngineRig.Batch(["plain"]));
            }
        });
        syncs.Start();
        await Task.Run(
            () => beginsWithMarker ? rig.Broker.Transactions.EndAsync("x", producer, true, false, Ct) : (Task)rig.AppendAsync(topic, "first"), Ct);
        await Eventually.TrueAsync(() => threads.Count >= Frames);

        // The gate of the rig can move a single frame to the pool.
        threads.Count(name => name == "node log").ShouldBeGreaterThan(Frames / 2, $"The loop ran on: {string.Join(", ", threads.Distinct())}");
    }
}
