using StreamHouse.Client;

namespace StreamHouse.Tests.Handlers;

public sealed class SecondMemberTests : HandlerRig
{
    // The interval is longer than the test may take.
    private static readonly GroupMemberOptions RareHeartbeats = new()
    {
        HeartbeatInterval = TimeSpan.FromMinutes(10),
        SessionTimeout = TimeSpan.FromMinutes(30),
        RebalanceTimeout = TimeSpan.FromMinutes(30),
    };

    [Fact]
    public async Task Second_member_gets_its_partition_without_waiting_for_a_heartbeat()
    {
        await StartAsync(configure: o => o.Consumer = new() { Membership = RareHeartbeats });
        await SendAsync(1, keys: 1);
        await Eventually.TrueAsync(() => !Done.IsEmpty);

        await StartAsync(configure: o => o.Consumer = new() { Membership = RareHeartbeats });

        await Eventually.TrueAsync(async () =>
            (await Client.Admin.DescribeGroupAsync("billing", Ct)).Members is [{ Assigned.Count: 1 }, { Assigned.Count: 1 }]);
    }
}
