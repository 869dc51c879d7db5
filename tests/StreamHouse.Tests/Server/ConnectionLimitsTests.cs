using StreamHouse.Services.Listening;
using StreamHouse.Services.Starting;

namespace StreamHouse.Tests.Server;

public class ConnectionLimitsTests
{
    private static readonly ConnectionLimits Usual = new(10_000, 10_000, 20_000);

    [Fact]
    public void Enough_descriptors_leave_the_limits_as_configured() => Usual.Fit(65_536, 230).ShouldBe(Usual);

    [Fact]
    public void Few_descriptors_are_shared_in_proportion_after_a_reserve_for_files()
    {
        ConnectionLimits limits = Usual.Fit(1024, 230);
        (limits.Grpc + limits.Http + limits.Kafka).ShouldBeInRange(600, 1024 - 230 - ConnectionLimits.Reserve);
        limits.Grpc.ShouldBe(limits.Http);
        limits.Kafka.ShouldBeInRange(limits.Grpc * 2, limits.Grpc * 2 + 1);
    }

    [Fact]
    public void A_limit_that_leaves_no_connections_refuses_the_start_and_says_what_to_do()
    {
        StartupException refused = Should.Throw<StartupException>(() => Usual.Fit(256, 230));
        refused.Message.ShouldContain("256");
        refused.Message.ShouldContain("ulimit -n");
    }
}
