using System.Net;
using Confluent.Kafka;
using StreamHouse.Testing;

namespace Shop.Tests;

public sealed class OrderTests(ShopFactory shop) : IClassFixture<ShopFactory>
{
    [Fact]
    public async Task Order_reaches_the_topic()
    {
        using HttpResponseMessage response = await shop.CreateClient().PostAsync("/orders/ada/tea", null);

        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        using IConsumer<string, string> consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = shop.Broker.BootstrapServers, GroupId = "test" }).Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, Offset.Beginning));
        Message<string, string> order = consumer.Consume(TimeSpan.FromMinutes(1)).Message;
        Assert.Equal(("ada", "tea"), (order.Key, order.Value));
    }

    [Fact]
    public async Task Order_that_the_broker_refuses_is_not_accepted()
    {
        using AppendFault fault = shop.Broker.FailAppends(AppendFailure.Permanent);

        using HttpResponseMessage response = await shop.CreateClient().PostAsync("/orders/bob/cake", null);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
    }
}
