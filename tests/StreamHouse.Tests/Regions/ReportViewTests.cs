using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Client;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Regions;

public sealed class ReportViewTests
{
    [Theory]
    [InlineData(2, 5, MirroringState.Copying, 0)]
    [InlineData(2, 60, MirroringState.Waiting, 60)]
    [InlineData(-2, 60, MirroringState.Waiting, 60)]
    public void Age_of_a_report_follows_the_clocks_of_the_majority(int hoursAhead, int age, MirroringState state, double lag)
    {
        ManualTimeProvider machine = new();
        DateTimeOffset agreed = machine.GetUtcNow().AddHours(-hoursAhead), at = agreed.AddSeconds(-age);
        TrustedClock clock = new(machine) { Majority = () => agreed };
        LinkReport stored = new(new HeldLease(default, 1), "east", MirroringState.Copying, 7, 7, at, at, null);

        MirrorPartitionInfo shown = ReportViews.Show(ReportViews.OnOwnClock([stored], clock).Single(), clock.GetUtcNow(), TimeSpan.FromSeconds(5));

        (shown.State, shown.Lag.TotalSeconds).ShouldBe((state, lag));
    }
}
