using Confluent.Kafka;
using StreamHouse.Testing;

namespace Shop.Tests;

/// <summary>Each test starts a server of its own, so tests share no topic and can run side by side.</summary>
public sealed class KafkaTests
{
    [Fact]
    public async Task Consumer_reads_what_the_producer_wrote_before_a_restart()
    {
        await using TestServer server = await TestServer.StartAsync();
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = server.BootstrapServers }).Build();
        await producer.ProduceAsync("greetings", new Message<Null, string> { Value = "hello" });

        await server.RestartAsync();

        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig { BootstrapServers = server.BootstrapServers, GroupId = "readers", AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
        consumer.Subscribe("greetings");
        Assert.Equal("hello", consumer.Consume(TimeSpan.FromMinutes(1)).Message.Value);
    }
}
