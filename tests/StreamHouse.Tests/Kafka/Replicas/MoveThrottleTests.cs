using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Tests.Kafka.Replicas;

public sealed class MoveThrottleTests
{
    [Theory]
    [InlineData(1, 2, 10L)]
    [InlineData(1, 3, 20L)]
    [InlineData(1, 4, 20L)]
    [InlineData(4, 3, 30L)]
    [InlineData(2, 1, null)]
    public void Move_has_the_lower_of_the_stored_rates(int leader, int follower, long? rate)
    {
        var settings = ClusterSettings.Read(new Dictionary<string, string>
        {
            ["broker.1.leader.replication.throttled.rate"] = "20",
            ["broker.01.leader.replication.throttled.rate"] = "1",
            ["broker.2.follower.replication.throttled.rate"] = "10",
            ["broker.3.follower.replication.throttled.rate"] = "30",
        });

        settings.MoveBytesPerSecond(leader, follower).ShouldBe(rate);
        settings.Values.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("1e3")]
    [InlineData("9223372036854775808")]
    public void Rate_is_a_positive_whole_number(string rate) =>
        Should.Throw<BrokerException>(() => ClusterSettings.Check([new(MoveThrottles.RowOf(1, MoveThrottles.LeaderRateName), rate)]))
            .Code.ShouldBe(BrokerErrorCode.InvalidConfig);
}
