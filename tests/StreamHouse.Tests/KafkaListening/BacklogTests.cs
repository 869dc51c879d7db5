using System.Diagnostics.Metrics;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Kafka.Messages;
using StreamHouse.Records;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Clients that ask for one long response after another, which moves their connections to the bulk thread and back.</summary>
public sealed class BacklogTests
{
    private const int Batches = 8;
    private const int ValueBytes = 600_000;

    [Fact]
    public async Task Request_after_a_long_response_is_served_by_the_bulk_thread()
    {
        await using ListenerRig rig = await StartAsync();
        RawClient client = await rig.ConnectAsync();
        bool wasOnBulk = false;
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == rig.Meter)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => wasOnBulk |= BulkThread.IsCurrent);
        listener.Start();

        await Eventually.TrueAsync(async () =>
        {
            await ReadAsync(client, 0);
            await ReadAsync(client, 1);
            return Volatile.Read(ref wasOnBulk);
        });
    }

    [Fact]
    public async Task Readers_that_pipeline_and_leave_all_get_their_own_batches()
    {
        await using ListenerRig rig = await StartAsync();

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(async () =>
        {
            for (int connection = 0; connection < 6; connection++)
            {
                using RawClient client = await RawClient.ConnectAsync(rig.Endpoint);
                for (int offset = 0; offset < Batches; offset += 2)
                {
                    await ReadAsync(client, offset);
                    await ReadAsync(client, offset, offset + 1);
                }
                if (connection % 2 == 0)
                {
                    await client.SendAsync(RawClient.FetchOf("t", 0), 12, 0);
                    client.Reset();
                }
            }
        }, Ct))).WaitAsync(Eventually.Limit, Ct);

        await rig.WaitForConnectionsAsync(0);
        await ReadAsync(await rig.ConnectAsync(), 0);
    }

    private static async Task<ListenerRig> StartAsync()
    {
        ListenerRig rig = await ListenerRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        for (int i = 0; i < Batches; i++)
        {
            await rig.Engine.AppendAsync(topic, new string((char)('a' + i), ValueBytes));
        }
        return rig;
    }

    private static async Task ReadAsync(RawClient client, params int[] offsets)
    {
        foreach (int offset in offsets)
        {
            await client.SendAsync(RawClient.FetchOf("t", offset), 12, offset);
        }
        foreach (int offset in offsets)
        {
            (int id, FetchResponse response) = await client.ReceiveAsync<FetchResponse>(12);
            ReadOnlySpan<byte> records = response.Responses.Single().Partitions.Single().Records;
            (id, new RecordBatchView(records).BaseOffset).ShouldBe((offset, offset));
            records.Count((byte)('a' + offset)).ShouldBeGreaterThanOrEqualTo(ValueBytes);
        }
    }
}
