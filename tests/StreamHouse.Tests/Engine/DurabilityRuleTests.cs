using System.Text.RegularExpressions;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

public sealed partial class DurabilityRuleTests
{
    [Fact]
    public void Each_durability_has_a_type_of_its_own() =>
        Enum.GetValues<Durability>().Select(d => DurabilityRules.Of(d).GetType().Name)
            .ShouldBe(Enum.GetNames<Durability>().Select(n => $"{n}Durability"));

    [Theory]
    [InlineData(3)]
    [InlineData(-1)]
    public async Task A_topic_with_an_unknown_durability_is_refused(int value)
    {
        await using EngineRig rig = await EngineRig.StartAsync();

        BrokerException refusal = await Should.ThrowAsync<BrokerException>(() => rig.CreateTopicAsync(durability: (Durability)value));

        refusal.Code.ShouldBe(BrokerErrorCode.InvalidConfig);
        refusal.Message.ShouldContain($"does not know the durability {value}");
        (await rig.Store.ListTopicsAsync(TestContext.Current.CancellationToken)).ShouldBeEmpty();
    }

    [Fact]
    public async Task No_partition_opens_with_an_unknown_durability()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        var leases = await rig.Store.ListLeasesAsync(TestContext.Current.CancellationToken);

        Should.Throw<BrokerException>(() => rig.Broker.Engine.Led.Open(topic with { Durability = (Durability)3 }, leases.Single()))
            .Code.ShouldBe(BrokerErrorCode.InvalidConfig);
    }

    // Front ends and stores translate the values with complete switches. The hidden topic is recognized by how it was stored.
    [Fact]
    public void Only_the_rules_decide_by_a_durability()
    {
        ProductSources.Find("src", Comparison()).ShouldBe(["CoordinatorTopic.cs"]);
        ProductSources.Find("src/StreamHouse.Broker", SwitchArm()).ShouldBe(["DurabilityRules.cs"]);
    }

    [GeneratedRegex(@"(==|!=|\bis|\bnot|\bor|\bDurability:) Durability\.(Local|Object)\b|\bDurability\.(Local|Object) (==|!=)")]
    private static partial Regex Comparison();

    [GeneratedRegex(@"\bDurability\.(Local|Object) (=>|when)|\bcase Durability\.")]
    private static partial Regex SwitchArm();
}
