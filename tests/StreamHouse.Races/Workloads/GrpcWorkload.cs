using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Races.Workloads;

/// <summary>Streams and single calls of generated clients, which hide no fault behind a retry. Some calls are cancelled halfway.</summary>
internal sealed class GrpcWorkload(GrpcChannel channel)
{
    private const int Streams = 3;
    private const int BatchesPerStream = 40;

    private readonly ProducerService.ProducerServiceClient _producer = new(channel);
    private readonly ConsumerService.ConsumerServiceClient _consumer = new(channel);
    private readonly long[] _acknowledged = new long[Streams];

    public static async Task RunAsync(HostedServer server, Load load)
    {
        using var channel = GrpcChannel.ForAddress(server.Grpc);
        GrpcWorkload workload = new(channel);
        for (int i = 0; i < Streams; i++)
        {
            int stream = i;
            await server.CreateTopicAsync(TopicOf(stream), stream == 0 ? RecordDurability.Object : RecordDurability.Local);
            await workload.ProduceOneAsync(stream);
            load.Add("produce", () => workload.ProduceAsync(stream));
        }
        await server.CreateTopicAsync(TopicOf(Streams));
        load.Add("subscribe", () => workload.SubscribeAsync(Random.Shared.Next(Streams)));
        load.Add("fetch", () => workload.FetchAsync(Random.Shared.Next(Streams)));
        load.Add("leave", workload.LeaveAsync);
        await load.RunAsync();
    }

    private static string TopicOf(int stream) => $"stream-{stream}";

    private static ProduceRequest RequestOf(int stream, long offset, Acks acks) =>
        new() { Topic = TopicOf(stream), Acks = acks, Batch = UnsafeByteOperations.UnsafeWrap(Values.BatchOf(stream, offset)) };

    private async Task ProduceAsync(int stream)
    {
        using AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call = _producer.ProduceStream();
        long sent = _acknowledged[stream];
        long end = sent + BatchesPerStream;
        int window = Random.Shared.Next(1, 8);
        for (long answered = sent; answered < end; answered++)
        {
            for (; sent < end && sent - answered < window; sent++)
            {
                ProduceRequest request = RequestOf(stream, sent, Random.Shared.Next(2) == 0 ? Acks.All : Acks.Leader);
                await call.RequestStream.WriteAsync(new ProduceStreamRequest { Correlation = (ulong)sent, Request = request });
            }
            (await call.ResponseStream.MoveNext()).ShouldBeTrue();
            ProduceStreamResponse response = call.ResponseStream.Current;
            response.Error.ShouldBeNull();
            Values.Expect((long)response.Correlation, answered, "the correlation of a response");
            Values.Expect(response.Response.BaseOffset, answered, "the offset of a batch");
        }
        await call.RequestStream.CompleteAsync();
        (await call.ResponseStream.MoveNext()).ShouldBeFalse();
        await ProduceOneAsync(stream, end);
    }

    private async Task ProduceOneAsync(int stream, long offset = 0)
    {
        Values.Expect((await _producer.ProduceAsync(RequestOf(stream, offset, Acks.All))).BaseOffset, offset, "the offset of a batch");
        Volatile.Write(ref _acknowledged[stream], offset + 1);
    }

    // Ends while the server still sends, or waits for more.
    private async Task SubscribeAsync(int stream)
    {
        long offset = RecentOffset(stream);
        long end = Math.Min(Volatile.Read(ref _acknowledged[stream]), offset + 100);
        SubscribeRequest request = new() { Topic = TopicOf(stream), MaxBytes = 4096, Start = new StartPosition { Offset = offset } };
        using AsyncServerStreamingCall<SubscribeResponse> call = _consumer.Subscribe(request);
        while (offset < end)
        {
            (await call.ResponseStream.MoveNext()).ShouldBeTrue();
            call.ResponseStream.Current.Error.ShouldBeNull();
            offset = Values.CheckBatches(call.ResponseStream.Current.Batches.Span, stream, offset);
        }
    }

    private async Task FetchAsync(int stream)
    {
        long offset = RecentOffset(stream) + 1;
        FetchRequest request = new() { Topic = TopicOf(stream), Offset = offset, MaxBytes = 4096, MinBytes = 1, MaxWaitMs = 3 };
        Values.CheckBatches((await _consumer.FetchAsync(request)).Batches.Span, stream, offset);
    }

    // Cancels a stream whose requests hold buffers.
    private async Task LeaveAsync()
    {
        using (AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> call = _producer.ProduceStream())
        {
            for (int i = 0; i < 4; i++)
            {
                await call.RequestStream.WriteAsync(new ProduceStreamRequest { Request = RequestOf(Streams, i, Acks.All) });
            }
            await RealTime.PassAsync(Random.Shared.Next(3));
        }
        await RealTime.PassAsync(20);
    }

    private long RecentOffset(int stream) =>
        Math.Max(0, Volatile.Read(ref _acknowledged[stream]) - 1 - Random.Shared.Next(1 << Random.Shared.Next(12)));
}
