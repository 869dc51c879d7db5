using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

/// <summary>A process asks who could do its work. Processes of older versions do not answer.</summary>
public sealed class SurveyTests
{
    [Theory]
    [InlineData(Abilities.Objects, true)]
    [InlineData(Abilities.None, false)]
    [InlineData(null, null)] // The other agent has an older version. The caller then goes by the writes that it has reported.
    public async Task Only_agents_tell_whether_partitions_can_move(Abilities? ofOtherAgent, bool? expected) =>
        (await AskAsync(["me", "other", "api"], ofOtherAgent)).ShouldBe(expected);

    [Fact]
    public async Task The_only_agent_learns_that_no_other_can_take_over() => (await AskAsync(["me", "api"], ofOtherAgent: null)).ShouldBe(false);

    [Theory]
    [InlineData("api-me", Abilities.Metadata, Abilities.All, Abilities.Metadata)]
    [InlineData("api-me", null, Abilities.All, Abilities.All)]
    [InlineData("api-me", null, Abilities.Metadata, Abilities.Metadata)]
    [InlineData("me", Abilities.All, Abilities.Metadata, Abilities.Metadata)]
    [InlineData("me", Abilities.All, null, Abilities.All)]
    public async Task The_other_role_answers_for_silent_rivals(string me, Abilities? ofApi, Abilities? ofAgent, Abilities expected) =>
        (await (await SurveyAsync([me, "other", "api"], new Answers(ofAgent, ofApi))).AskRivalsAsync(Ct)).ShouldBe([expected]);

    [Fact]
    public async Task The_only_agent_has_no_rival() =>
        (await (await SurveyAsync(["me", "api"], new Answers(null, Abilities.All))).AskRivalsAsync(Ct)).ShouldBeEmpty();

    private static async Task<bool?> AskAsync(string[] ids, Abilities? ofOtherAgent) =>
        await (await SurveyAsync(ids, new Answers(ofOtherAgent, Abilities.Objects))).CanOthersUseObjectsAsync(Ct);

    // The first process asks.
    private static async Task<Survey> SurveyAsync(string[] ids, Answers answers)
    {
        ManualTimeProvider time = new();
        await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(time, Ct);
        foreach (string id in ids)
        {
            Session session = new(Guid.NewGuid(), id, new Dictionary<string, string>()) { Capacity = CapacityOf(id) };
            await store.RegisterSessionAsync(session, TimeSpan.FromMinutes(1), Ct);
        }
        ClusterFollower cluster = new(store, time);
        ClusterChanges changes = await store.ReadChangesAsync(cluster.View.Version, Ct);
        cluster.Adopt(changes);
        return new Survey(answers, cluster, new ClusterMembership { AgentId = ids[0], Capacity = CapacityOf(ids[0]) });

        static int CapacityOf(string id) => id.StartsWith("api", StringComparison.Ordinal) ? 0 : 1;
    }

    private sealed class Answers(Abilities? ofAgents, Abilities? ofApiServers) : IWitnessCalls
    {
        public Task<WitnessAnswer?> AskWitnessAsync(ClusterNode witness, WitnessQuestion question) =>
            Task.FromResult((witness.Session.Capacity == 0 ? ofApiServers : ofAgents) is { } has ? new WitnessAnswer(has) : null);
    }
}
