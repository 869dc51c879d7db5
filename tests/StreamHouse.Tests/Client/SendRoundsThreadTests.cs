using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

/// <summary>Real threads begin rounds, while responses and the timer end them.</summary>
public sealed class SendRoundsThreadTests
{
    private const string Topic = "orders";
    private const int Senders = 4;
    private const int Bursts = 5;
    private const int RecordsPerBurst = 4000;

    [Fact]
    public async Task Every_record_arrives_in_order_without_a_flush()
    {
        await using FakeCluster cluster = new() { Topics = { [Topic] = Senders } };
        await using LockedTransport transport = new(cluster);
        ReadingClock clock = new();
        ServerState server = new("cluster", NullLogger.Instance, clock);
        await using Producer producer = new(transport, server, new ProducerOptions(), clock, new Random(1), NullLogger.Instance);

        await Task.WhenAll(Enumerable.Range(0, Senders).Select(partition => Task.Run(() => SendAsync(producer, partition))))
            .WaitAsync(TimeSpan.FromMinutes(2));

        IEnumerable<string> expected = Enumerable.Range(0, Bursts * RecordsPerBurst).Select(i => $"{i}");
        Enumerable.Range(0, Senders).ShouldAllBe(partition => cluster.Partition(Topic, partition).Values.SequenceEqual(expected));
    }

    private static async Task SendAsync(Producer producer, int partition)
    {
        for (int i = 0; i < Bursts * RecordsPerBurst; i++)
        {
            byte[] value = Encoding.UTF8.GetBytes($"{i}");
            if ((i + 1) % RecordsPerBurst == 0)
            {
                await producer.SendAsync(Topic, default, value, partition: partition);
            }
            else
            {
                await producer.EnqueueAsync(Topic, default, value, partition: partition);
            }
        }
    }

    /// <summary>Each reading moves it by 50 µs. So the load is high enough for rounds on any machine.</summary>
    private sealed class ReadingClock : TimeProvider
    {
        private long _microseconds;

        public override long TimestampFrequency => 1_000_000;

        public override long GetTimestamp() => Interlocked.Add(ref _microseconds, 50);
    }

    /// <summary>Stores each batch at once, and responds on another thread.</summary>
    private sealed class LockedTransport(FakeCluster cluster) : IClientTransport
    {
        private readonly Lock _lock = new();

        public Task<TResponse> CallAsync<TRequest, TResponse>(
            Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new()
        {
            lock (_lock)
            {
                return cluster.CallAsync(method, request, timeout, ct);
            }
        }

        public Task<ProduceOutcome> ProduceAsync(in ProduceCall call)
        {
            lock (_lock)
            {
                Task<ProduceOutcome> answer = cluster.ProduceAsync(call);
                return Task.Run(() => answer);
            }
        }

        public IDeliveryStream Subscribe(SubscribeRequest request) => throw new NotSupportedException();

        public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => default;
    }
}
