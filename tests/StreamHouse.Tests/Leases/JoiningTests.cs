using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Tests.Leases;

/// <summary>A probe can reach a server between the opening of its ports and the registration of its session.</summary>
public sealed class JoiningTests
{
    private const string Warning = "The metadata store fails";

    [Fact]
    public void A_starting_server_is_unavailable_without_blaming_the_metadata() => SharedRig.Run(
        async rig =>
        {
            (await rig.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Unavailable);
            await rig.Broker.JoinAsync(new Dictionary<string, string>(), Ct);

            (await rig.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
            rig.Log.All.ShouldNotContain(line => line.Contains(Warning));
        },
        joins: false);

    [Fact]
    public void A_server_that_gets_no_session_for_a_whole_time_to_live_warns() => SharedRig.Run(
        async rig =>
        {
            rig.Time.Advance(SharedRig.Membership.SessionTimeToLive);

            (await rig.Broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Unavailable);
            rig.Log.All.ShouldContain(line => line.Contains(Warning));
        },
        joins: false);
}
