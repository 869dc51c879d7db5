using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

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
        await using EngineRig engine = await EngineRig.StartAsync();
        TopicDescription topic = await engine.CreateTopicAsync(Topic, Senders);
        await using FaultyTransport transport = new(new EngineTransport(engine.Broker, PacedClock.Instance));
        transport.OnBatch = call =>
        {
            // The response comes on another thread. It does not wait for the disk, which would leave time for only a few rounds.
            Task<ProduceOutcome> answer = transport.Inner.ProduceAsync(call with { Acks = Acks.Leader });
            return Task.Run(() => answer);
        };
        ReadingClock clock = new();
        ServerState server = new("cluster", NullLogger.Instance, clock);
        await using Producer producer = new(transport, server, new ProducerOptions(), clock, new Random(1), NullLogger.Instance);

        await Task.WhenAll(Enumerable.Range(0, Senders).Select(partition => Task.Run(() => SendAsync(producer, partition))))
            .WaitAsync(TimeSpan.FromMinutes(2));

        for (int partition = 0; partition < Senders; partition++)
        {
            await Eventually.TrueAsync(() => engine.Status(topic, partition).HighWatermark >= Bursts * RecordsPerBurst);
            (await engine.ReadAllAsync(topic, 0, partition)).ShouldBe(Enumerable.Range(0, Bursts * RecordsPerBurst).Select(i => $"{i}:{i}"));
        }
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
}
