using StreamHouse.Client;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Races.Workloads;

/// <summary>Connections with many requests in flight. Each request must get one response, in order, with the right offset and bytes.</summary>
internal sealed class KafkaWorkload(HostedServer server, Load load)
{
    private const int Streams = 3;
    private const int RequestsPerStep = 50;
    private const short ProduceVersion = 9;
    private const short FetchVersion = 12;

    private readonly long[] _acknowledged = new long[Streams];

    public async Task RunAsync()
    {
        for (int i = 0; i < Streams; i++)
        {
            int stream = i;
            await server.CreateTopicAsync(TopicOf(stream), stream == 0 ? RecordDurability.Object : RecordDurability.Local);
            Pipeline writer = new(await RawClient.ConnectAsync(server.Kafka));
            load.Add("produce", () => ProduceAsync(writer, stream));
        }
        Pipeline reader = new(await RawClient.ConnectAsync(server.Kafka));
        load.Add("fetch", () => FetchAsync(reader));
        await server.CreateTopicAsync("abandoned");
        load.Add("leave", LeaveAsync);
        await load.RunAsync();
    }

    private static string TopicOf(int stream) => $"stream-{stream}";

    // The threads of the event loop, the node log, the uploads and the timers all complete requests of this connection.
    private async Task ProduceAsync(Pipeline pipeline, int stream)
    {
        long next = _acknowledged[stream];
        int window = Random.Shared.Next(2, 12);
        for (int i = 0; i < RequestsPerStep; i++)
        {
            await pipeline.ReceiveAsync(inFlightMax: window - 1);
            switch (Random.Shared.Next(8))
            {
                case 0:
                    await pipeline.SendAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0, r => r.ErrorCode.ShouldBe(KafkaErrorCode.None));
                    break;
                case 1:
                    await SendFetchAsync(pipeline, stream, back: 0);
                    break;
                default:
                    await SendBatchAsync(pipeline, stream, next++);
                    break;
            }
        }

        // The high watermark passes a batch with acks=1 later, and readers must not ask beyond it.
        await SendBatchAsync(pipeline, stream, next, mustBeDurable: true);
        await pipeline.ReceiveAsync(inFlightMax: 0);
        Volatile.Write(ref _acknowledged[stream], next + 1);
    }

    private static Task SendBatchAsync(Pipeline pipeline, int stream, long offset, bool mustBeDurable = false)
    {
        short acks = mustBeDurable || Random.Shared.Next(3) > 0 ? (short)-1 : (short)1;
        ProduceRequest request = RawClient.ProduceOf(TopicOf(stream), Values.BatchOf(stream, offset), acks);
        return pipeline.SendAsync<ProduceRequest, ProduceResponse>(request, ProduceVersion, response =>
        {
            ProduceResponse.Partition partition = response.Responses.Single().PartitionResponses.Single();
            Values.Expect((long)partition.ErrorCode, 0, "the error of a batch");
            Values.Expect(partition.BaseOffset, offset, "the offset of a batch");
        });
    }

    private async Task FetchAsync(Pipeline pipeline)
    {
        for (int i = 0; i < RequestsPerStep / 5; i++)
        {
            await pipeline.ReceiveAsync(inFlightMax: 3);
            await SendFetchAsync(pipeline, Random.Shared.Next(Streams), back: Random.Shared.Next(1 << Random.Shared.Next(12)));
        }
        await pipeline.ReceiveAsync(inFlightMax: 0);
    }

    private Task SendFetchAsync(Pipeline pipeline, int stream, int back)
    {
        long offset = Math.Max(0, Volatile.Read(ref _acknowledged[stream]) - back);
        FetchRequest request = RawClient.FetchOf(TopicOf(stream), offset, waitMs: Random.Shared.Next(3), partitionMaxBytes: 4096);
        return pipeline.SendAsync<FetchRequest, FetchResponse>(request, FetchVersion, response =>
        {
            FetchResponse.Partition partition = response.Responses.Single().Partitions.Single();
            Values.Expect((long)partition.ErrorCode, 0, "the error of a fetch");
            Values.CheckBatches(partition.Records, stream, offset);
        });
    }

    // The connection ends while its requests hold buffers.
    private async Task LeaveAsync()
    {
        using RawClient client = await RawClient.ConnectAsync(server.Kafka);
        await client.SendAsync(RawClient.Produce("abandoned", Values.BatchOf(Streams, 0), 1));
        await client.SendAsync(RawClient.FetchOf(TopicOf(1), 0, waitMs: 5, partitionMaxBytes: 65536), FetchVersion, 2);
        await client.SendAsync(RawClient.Produce("abandoned", Values.BatchOf(Streams, 1), 3));
        for (int responses = Random.Shared.Next(3); responses > 0; responses--)
        {
            await client.ReceiveFrameAsync();
        }
        client.Reset();
        await RealTime.PassAsync(10);
    }
}
