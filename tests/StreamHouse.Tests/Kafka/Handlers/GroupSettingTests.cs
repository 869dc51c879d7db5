using StreamHouse.Contracts.Groups;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Kafka.Handlers;

/// <summary>What the settings of groups do. GoldenTests compares the responses of their APIs with Kafka's.</summary>
public sealed class GroupSettingTests
{
    private const string Session = GroupSettings.SessionTimeoutName;
    private const string Interval = GroupSettings.HeartbeatIntervalName;

    [Fact]
    public async Task Session_timeout_and_heartbeat_interval_apply_to_their_group_only()
    {
        ManualTimeProvider clock = new();
        await using KafkaRig rig = await KafkaRig.StartAsync(clock: clock);
        (await ChangeAsync(rig, "patient", (Session, 0, "60000"), (Interval, 0, "9000"))).ShouldBe(KafkaErrorCode.None);

        (await JoinAsync(rig.Broker, "patient")).Interval.TotalSeconds.ShouldBe(9);
        (await JoinAsync(rig.Broker, "other")).Interval.TotalSeconds.ShouldBe(5);
        clock.Advance(TimeSpan.FromSeconds(50));
        await Eventually.TrueAsync(async () => (await rig.Broker.Groups.DescribeAsync("other", Ct)).Members.Count == 0);
        (await rig.Broker.Groups.DescribeAsync("patient", Ct)).Members.ShouldHaveSingleItem();
        clock.Advance(TimeSpan.FromSeconds(11));
        await Eventually.TrueAsync(async () => (await rig.Broker.Groups.DescribeAsync("patient", Ct)).Members.Count == 0);
    }

    [Fact]
    public async Task Settings_of_any_group_id_survive_a_restart()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        string[] groups = ["a b/%20\0\n", new string('\u20AC', GroupName.LengthMax)];
        foreach (string group in groups)
        {
            (await ChangeAsync(rig, group, (Interval, 0, "7000"), ("streams.rack.aware.assignment.tags", 2, "a b, c"))).ShouldBe(KafkaErrorCode.None);
        }

        await rig.RestartAsync();

        rig.Broker.Cluster.Settings.Groups.Groups.ShouldBe(groups);
        rig.Broker.Cluster.Settings.Groups.Of(groups[0]).Values.ShouldBe(["7000", "a b,c"], ignoreOrder: true);
        rig.Broker.Cluster.Settings.Values.ShouldBeEmpty();
    }

    [Fact]
    public async Task Every_server_of_a_fleet_follows_a_change()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        ClusterProcess one = await rig.AddAsync("a"), other = await rig.AddAsync("b");

        await one.Broker.Cluster.ChangeGroupSettingsAsync("g", new Dictionary<string, string?> { [Interval] = "7000" }, Ct);

        await Eventually.TrueAsync(async () =>
        {
            await other.Broker.Cluster.ReadAsync(isFresh: true);
            return other.Broker.Cluster.Settings.Groups.Of("g").ContainsKey(Interval);
        });
        await rig.SettleAsync();
        await Eventually.TrueAsync(async () =>
            (await JoinAsync(one.Broker, "g")).Interval.TotalSeconds == 7 || (await JoinAsync(other.Broker, "g")).Interval.TotalSeconds == 7);
    }

    [Theory]
    [InlineData(Session, "44999", KafkaErrorCode.InvalidConfig)]
    [InlineData(Session, "60001", KafkaErrorCode.InvalidConfig)]
    [InlineData("share.auto.offset.reset", "by_duration:P1DT2H", KafkaErrorCode.None)]
    [InlineData("share.auto.offset.reset", "by_duration:P", KafkaErrorCode.InvalidConfig)]
    [InlineData("share.isolation.level", "none", KafkaErrorCode.InvalidConfig)]
    [InlineData("streams.rack.aware.assignment.tags", "a,,b", KafkaErrorCode.InvalidConfig)]
    public async Task Values_have_the_bounds_of_Kafka(string name, string value, KafkaErrorCode expected)
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();

        (await ChangeAsync(rig, "g", (name, 0, value))).ShouldBe(expected);

        rig.Broker.Cluster.Settings.Groups.Of("g").Count.ShouldBe(expected == KafkaErrorCode.None ? 1 : 0);
    }

    [Fact]
    public async Task Number_of_settings_is_bounded()
    {
        await using KafkaRig rig = await KafkaRig.StartAsync();
        await rig.Broker.Cluster.ChangeGroupSettingsAsync(
            "full", Enumerable.Range(0, GroupSettings.ValuesMax - 1).ToDictionary(i => $"{i}", string? (_) => ""), Ct);

        (await ChangeAsync(rig, "g", (Session, 0, "50000"))).ShouldBe(KafkaErrorCode.None);
        (await ChangeAsync(rig, "h", (Session, 0, "50000"))).ShouldBe(KafkaErrorCode.InvalidConfig);
        (await ChangeAsync(rig, "g", (Session, 1, null), (Interval, 0, "7000"))).ShouldBe(KafkaErrorCode.None);
    }

    private static Task<MemberHeartbeatResult> JoinAsync(StreamHouse.Broker.LocalBroker broker, string group) => broker.Groups.MemberHeartbeatAsync(
        new MemberHeartbeat { Group = group, MemberId = "m", Epoch = 0, RebalanceTimeout = TimeSpan.FromMinutes(5), Topics = [], Owned = [] }, Ct);

    private static async Task<KafkaErrorCode> ChangeAsync(KafkaRig rig, string group, params (string Name, sbyte Operation, string? Value)[] changes)
    {
        IncrementalAlterConfigsRequest.Resource resource = new()
        {
            ResourceType = 32,
            ResourceName = group,
            Configs = [.. changes.Select(
                c => new IncrementalAlterConfigsRequest.Setting { Name = c.Name, ConfigOperation = c.Operation, Value = c.Value })],
        };
        return (await rig.Client.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(new() { Resources = [resource] }, 1))
            .Responses.Single().ErrorCode;
    }
}
