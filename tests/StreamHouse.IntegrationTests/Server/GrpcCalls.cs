using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>Calls the gRPC services without the client library, which would correct some mistakes.</summary>
internal static class GrpcCalls
{
    /// <summary>The time of all records. Retention would delete older ones.</summary>
    private static readonly long Began = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Calls a unary method.</summary>
    public static async Task<TResponse> UnaryAsync<TRequest, TResponse>(this GrpcChannel channel, Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class =>
        await channel.CreateCallInvoker().AsyncUnaryCall(method, null, new CallOptions(cancellationToken: Ct), request);

    public static async Task<string> CreateTopicAsync(this GrpcChannel channel, int partitions = 1, TopicDurability durability = TopicDurability.Default)
    {
        string name = $"t-{Guid.NewGuid():n}";
        await channel.UnaryAsync(
            AdminService.CreateTopic, new CreateTopicRequest { Name = name, Partitions = partitions, Durability = durability });
        return name;
    }

    public static async Task<ProduceResponse> ProduceAsync(this GrpcChannel channel, string topic, int partition, params string[] values) =>
        await channel.UnaryAsync(ProducerService.Produce, RequestOf(topic, partition, values));

    public static ProduceRequest RequestOf(string topic, int partition, params string[] values)
    {
        RecordList records = new();
        records.Records.AddRange(values.Select(v => new StreamHouse.Rpc.V1.Record { Value = Google.Protobuf.ByteString.CopyFromUtf8(v) }));
        return new ProduceRequest { Topic = topic, Partition = partition, Records = records };
    }

    public static ProduceStreamRequest StreamedOf(ulong correlation, string topic, int partition, byte[] batch, Acks acks = Acks.All) => new()
    {
        Correlation = correlation,
        Request = new ProduceRequest { Topic = topic, Partition = partition, Acks = acks, Batch = Google.Protobuf.ByteString.CopyFrom(batch) },
    };

    public static byte[] BatchOf(params string[] values) => TestBatch.Of(values.Select(v => new TestRecord(TestBatch.Utf8(v), TimestampMs: Began)));

    public static async Task<List<(long Offset, string Value)>> FetchAsync(this GrpcChannel channel, string topic, int partition, long offset, int maxWaitMs = 0)
    {
        // One response can end where an upload did, so read until the end of the log.
        List<(long Offset, string Value)> all = [];
        while (true)
        {
            FetchResponse answer = await channel.UnaryAsync(
                ConsumerService.Fetch,
                new FetchRequest { Topic = topic, Partition = partition, Offset = offset, MaxWaitMs = maxWaitMs, MinBytes = 1 });
            List<(long Offset, string Value)> records = RecordsOf(answer.Batches.Span);
            if (records.Count == 0)
            {
                return all;
            }
            all.AddRange(records);
            (offset, maxWaitMs) = (records[^1].Offset + 1, 0);
        }
    }

    public static List<(long Offset, string Value)> RecordsOf(ReadOnlySpan<byte> batches)
    {
        List<(long, string)> records = [];
        using RecordBatchReader reader = new();
        foreach (RecordBatchView batch in new RecordBatchWalker(batches))
        {
            RecordReader inside = reader.Open(batch.Bytes);
            while (inside.Read())
            {
                records.Add((inside.Current.Offset, Encoding.UTF8.GetString(inside.Current.Value.Span)));
            }
        }
        return records;
    }
}
