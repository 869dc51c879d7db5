using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Groups;

public sealed class AgentGroupStoreTests : IAsyncLifetime
{
    private SqlMetadataStore _store = null!;
    private TopicPartition _partition;

    public async ValueTask InitializeAsync()
    {
        _store = await SqlMetadataStore.OpenInMemoryAsync(TimeProvider.System, Ct);
        TopicDescription topic = new(new TopicId(Guid.NewGuid()), "t", 1, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch);
        await _store.CreateTopicAsync(topic, Ct);
        _partition = new TopicPartition(topic.Id, 0);
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    /// <summary>Two agent groups have a coordinator each. One must not touch what the members of the other have stored.</summary>
    [Fact]
    public async Task Groups_of_one_name_in_two_agent_groups_are_two()
    {
        AgentGroupStore one = new(_store, "");
        AgentGroupStore other = new(_store, "x");
        await one.SaveGenerationAsync(new StoredGroup("g", 3, "consumer", null), [1], Ct);
        await one.CommitOffsetsAsync("g", [new GroupOffset(_partition, 5, 1, null, DateTimeOffset.UnixEpoch)], Ct);
        await other.CommitOffsetsAsync("g", [new GroupOffset(_partition, 2, 1, null, DateTimeOffset.UnixEpoch)], Ct);

        (await other.ListMembersAsync(Ct)).ShouldBeEmpty();
        (await other.ListGroupsAsync(Ct)).ShouldHaveSingleItem().ShouldBe(new StoredGroup("g", 0, "", null));
        (await other.DeleteGroupAsync("g", Ct)).ShouldBeTrue();

        (await one.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(5);
        (await one.ListMembersAsync(Ct)).ShouldHaveSingleItem().Group.Group.ShouldBe("g");
        (await one.ListOffsetsAsync(Ct)).ShouldHaveSingleItem().Group.ShouldBe("g");
        (await other.FindGroupAsync("g", Ct)).ShouldBeNull();
    }
}
