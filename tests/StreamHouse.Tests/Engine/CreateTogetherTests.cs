using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Topics that are created while the metadata fails.</summary>
public sealed class CreateTogetherTests
{
    [Fact]
    public async Task Stored_topic_succeeds_although_the_reply_for_another_is_lost()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: new ManualTimeProvider());
        rig.Metadata.LosesReplyOf = nameof(ITopicStore.CreateTopicAsync);

        Task[] results = await CreateAsync(rig, 3);

        (await rig.Store.ListTopicsAsync(Ct)).Count.ShouldBe(3);
        results.Select(result => result.IsCompletedSuccessfully).ShouldBe([false, true, true]);
    }

    [Fact]
    public async Task Topic_that_is_never_written_costs_no_quota()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: new ManualTimeProvider());
        rig.Metadata.LosesReplyOf = nameof(ITopicStore.CreateTopicAsync);
        int charged = 0;

        await CreateAsync(rig, 100, _ => charged++);

        charged.ShouldBe((await rig.Store.ListTopicsAsync(Ct)).Count);
    }

    [Fact]
    public async Task Topic_whose_deletion_was_not_answered_can_be_created_at_once()
    {
        await using EngineRig rig = await EngineRig.StartAsync(clock: new ManualTimeProvider());
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Metadata.LosesReplyOf = nameof(ITopicStore.DeleteTopicAsync);
        await Should.ThrowAsync<BrokerException>(() => rig.Broker.TopicAdmin.DeleteAsync(topic.Id, Ct));

        (await rig.CreateTopicAsync()).Id.ShouldNotBe(topic.Id);
    }

    private static async Task<Task[]> CreateAsync(EngineRig rig, int count, Action<TopicDescription>? admit = null)
    {
        WantedTopic[] topics =
            [.. Enumerable.Range(0, count).Select(i => new WantedTopic($"t{i}", 1, Durability.Local, TopicConfig.Default, default) { Admit = admit })];
        Task[] results = [.. rig.Broker.TopicAdmin.CreateAll(topics, dryRun: false, Ct)];
        await Task.WhenAll(results).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        return results;
    }
}
