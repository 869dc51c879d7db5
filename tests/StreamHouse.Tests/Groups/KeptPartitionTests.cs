using StreamHouse.Broker.Assigning;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

/// <summary>Commits with an older member epoch (KIP-1251).</summary>
public sealed class KeptPartitionTests : IAsyncDisposable
{
    private const BrokerErrorCode Stale = BrokerErrorCode.IllegalGeneration;

    private readonly GroupRig _rig = new();
    private readonly TopicDescription _topic;

    public KeptPartitionTests() => _topic = _rig.AddTopic("t", partitions: 2);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Older_epoch_commits_only_partitions_that_the_member_has_held_since(bool restarts)
    {
        (TestConsumer a, TestConsumer b, MemberIdentity old) = await ShareAsync();
        (TopicPartition kept, TopicPartition lost) = (a.Owned.Single(), b.Owned.Single());
        await (restarts ? _rig.RestartAsync() : Task.CompletedTask);

        (await CommitAsync(old, kept)).ShouldBe([BrokerErrorCode.None]);
        (await CommitAsync(old, lost)).ShouldBe([Stale]);
        (await CommitAsync(old, kept, lost)).ShouldBe([Stale, Stale]);
        (await CommitAsync(old, kept, new(_topic.Id, 9))).ShouldBe([BrokerErrorCode.None, BrokerErrorCode.UnknownPartition]);
        (await CommitAsync(old with { Generation = old.Generation - 1 }, kept)).ShouldBe([Stale]);
        (await CommitAsync(old with { Generation = a.Epoch + 1 }, kept)).ShouldBe([Stale]);
        (await _rig.Coordinator.CheckEpochAsync(GroupRig.Group, old, Ct)).ShouldBe(Stale);

        // The other member may have committed the partition while it had it.
        MemberIdentity shared = a.Identity;
        await b.LeaveAsync();
        await TestConsumer.SettleAsync(a);
        await (restarts ? _rig.RestartAsync() : Task.CompletedTask);
        (await CommitAsync(old, kept)).ShouldBe([BrokerErrorCode.None]);
        (await CommitAsync(old, lost)).ShouldBe([Stale]);
        (await CommitAsync(shared, lost)).ShouldBe([Stale]);
        (await CommitAsync(a.Identity, lost)).ShouldBe([BrokerErrorCode.None]);
    }

    [Fact]
    public async Task Member_that_joins_again_cannot_commit_with_an_epoch_from_before()
    {
        (TestConsumer a, _, MemberIdentity old) = await ShareAsync();

        await a.JoinAsync("t");

        (await CommitAsync(old, a.Owned.Single())).ShouldBe([Stale]);
    }

    [Fact]
    public void Stored_epochs_have_their_documented_format()
    {
        (TopicPartition first, TopicPartition second) = (new(_topic.Id, 0), new(_topic.Id, 1));
        AssignedMember member = new("a", null) { Assigned = [second], Revoking = [first], HeldSince = new() { [first] = 2, [second] = 5 } };

        Convert.ToHexString(StoredPartitionEpochs.Encode([member], "123456789"u8)).ShouldBe("0001" + "E3069283" + "00000002" + "00000005");
    }

    /// <summary>An older server stores the members, and leaves the epochs of partitions as they were.</summary>
    [Fact]
    public async Task Epochs_of_another_membership_are_not_trusted()
    {
        TestConsumer a = await new TestConsumer(_rig, "a").JoinAsync("t");
        MemberIdentity old = a.Identity;
        byte[]? epochs = (await _rig.Store.ListMembersAsync(Ct)).Single().Group.PartitionEpochs;
        TestConsumer b = await new TestConsumer(_rig, "b").JoinAsync("t");
        await TestConsumer.SettleAsync(a, b);
        TopicPartition regained = b.Owned.Single();
        await b.LeaveAsync();
        await TestConsumer.SettleAsync(a);
        StoredMembers stored = (await _rig.Store.ListMembersAsync(Ct)).Single();

        await _rig.Store.SaveGenerationAsync(stored.Group with { PartitionEpochs = epochs }, stored.Members.ToArray(), Ct);
        await _rig.RestartAsync();

        (await CommitAsync(old, regained)).ShouldBe([Stale]);
        (await CommitAsync(a.Identity, regained)).ShouldBe([BrokerErrorCode.None]);
    }

    private async Task<(TestConsumer A, TestConsumer B, MemberIdentity Old)> ShareAsync()
    {
        TestConsumer a = await new TestConsumer(_rig, "a").JoinAsync("t");
        MemberIdentity old = a.Identity;
        TestConsumer b = await new TestConsumer(_rig, "b").JoinAsync("t");
        await TestConsumer.SettleAsync(a, b);
        return (a, b, old);
    }

    private Task<IReadOnlyList<BrokerErrorCode>> CommitAsync(MemberIdentity member, params TopicPartition[] partitions) =>
        _rig.Coordinator.CommitOffsetsAsync(GroupRig.Group, member, [.. partitions.Select(p => new OffsetCommit(p, 1))], Ct);
}
