using System.Reflection;
using Confluent.Kafka;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Hosting;

namespace StreamHouse.Testing.Tests;

/// <summary>A group can move to another server between a member's assignment and its question for the offsets.</summary>
public sealed class MovedCoordinatorTests : FolderTest
{
    private int _questions;

    [Theory]
    [InlineData(IsolationLevel.ReadCommitted)]
    [InlineData(IsolationLevel.ReadUncommitted)]
    public async Task Consumer_of_librdkafka_asks_for_its_offsets_again(IsolationLevel isolation)
    {
        StreamHouseServerOptions options = TestSettings.Of(new TestServerOptions());
        options.Settings["DataDir"] = Folder;
        await using StreamHouseServer server = await StreamHouseServer.StartAsync(options, host => host with { WrapBroker = Wrap }, default);
        using IProducer<Null, string> producer = Clients.Producer(server.Endpoints.Kafka);
        await producer.SendAsync("t", "first");
        ConsumerConfig config = new()
        {
            BootstrapServers = server.Endpoints.Kafka,
            GroupId = "g",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = isolation,
        };
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(config).SetLogHandler(static (_, _) => { }).Build();

        consumer.Subscribe("t");

        (consumer.Consume(Eventually.Limit)?.Message.Value, _questions).ShouldBe(("first", 2));
    }

    private T Wrap<T>(T real)
        where T : class
    {
        T proxy = DispatchProxy.Create<T, Forwarder>();
        ((Forwarder)(object)proxy).Call = (method, arguments) => method.Name switch
        {
            "get_Groups" => Wrap(((IBroker)real).Groups),
            "get_Transactions" => Wrap(((IBroker)real).Transactions),
            nameof(IGroupCoordinator.FetchOffsetsAsync) or nameof(ITransactionCoordinator.FetchStableOffsetsAsync)
                when Interlocked.Increment(ref _questions) == 1 => throw new BrokerException(BrokerErrorCode.NotLeader, "The group has moved."),
            _ => method.Invoke(real, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null),
        };
        return proxy;
    }

    public class Forwarder : DispatchProxy
    {
        public Func<MethodInfo, object?[]?, object?> Call { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Call(targetMethod!, args);
    }
}
