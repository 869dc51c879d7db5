using StreamHouse.Broker.Groups;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Groups;

/// <summary>Rare orders of events in groups whose partitions the server assigns.</summary>
public sealed class AssignedGroupEdgeTests : IAsyncDisposable
{
    private readonly GroupRig _rig = new(new GroupOptions { MemoryBytesMax = 1 << 20 });
    private readonly TopicDescription _topic;

    public AssignedGroupEdgeTests() => _topic = _rig.AddTopic("t");

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task The_report_that_ends_one_revocation_frees_nothing_of_the_next()
    {
        (TestConsumer a, TestConsumer[] others) = await RevokeTwiceAsync();

        // The member is still taking the partitions that it was told to keep, so it does not report them.
        await a.SendAsync(a.Request with { Owned = [] });
        await TestConsumer.SettleAsync(others);

        others.SelectMany(m => m.Owned).Intersect(a.Owned).ShouldBeEmpty();
        await TestConsumer.SettleAsync([a, .. others]);
        others.Append(a).ShouldAllBe(m => m.Owned.Count == 1);
    }

    [Fact]
    public async Task A_late_commit_is_refused_between_two_revocations()
    {
        (TestConsumer a, TestConsumer[] others) = await RevokeTwiceAsync();
        MemberIdentity late = a.Identity;

        await a.BeatAsync();
        await TestConsumer.SettleAsync(others);

        others.Sum(m => m.Owned.Count).ShouldBe(2);
        foreach (TopicPartition lost in others.SelectMany(m => m.Owned))
        {
            (await _rig.Coordinator.CommitOffsetsAsync(GroupRig.Group, late, [new OffsetCommit(lost, 1)], TestContext.Current.CancellationToken))
                .ShouldBe([BrokerErrorCode.IllegalGeneration]);
        }
        (await _rig.CommitAsync(a.Identity, _topic)).ShouldBe(BrokerErrorCode.None);
    }

    /// <summary>A classic consumer that is told that it is unknown joins again, and so fences its successor.</summary>
    [Fact]
    public async Task The_commit_of_a_replaced_static_member_tells_it_that_it_is_fenced()
    {
        await JoinAsync("modern");
        JoinRequest join = GroupRig.Request(instance: "i") with { Protocols = [new("range", ConsumerProtocol.WriteSubscription(["t"]))] };
        JoinResult first = await _rig.Coordinator.JoinAsync(join, default).Soon();
        JoinResult second = await _rig.Coordinator.JoinAsync(join, default).Soon();

        (await _rig.CommitAsync(GroupRig.Identity(first, "i"), _topic)).ShouldBe(BrokerErrorCode.FencedInstance);
        (await _rig.CommitAsync(GroupRig.Identity(second, "i"), _topic)).ShouldBe(BrokerErrorCode.None);
    }

    [Fact]
    public async Task A_member_that_joins_again_keeps_nothing_of_its_old_subscription()
    {
        TopicDescription other = _rig.AddTopic("other", 1);
        TestConsumer a = new(_rig, "a", "i");
        await a.SendAsync(a.JoinRequest() with { Pattern = "t", Matches = new("t", ["t"]) });
        await a.LeaveAsync(MemberHeartbeat.AwayEpoch);

        await a.JoinAsync("other");

        a.Assigned.ShouldBe([new TopicPartition(other.Id, 0)]);
    }

    [Fact]
    public async Task A_member_keeps_its_topics_if_new_matches_do_not_fit_into_the_memory()
    {
        TestConsumer a = new(_rig, "a");
        await a.SendAsync(a.JoinRequest() with { Pattern = "t.*", Matches = new("t.*", ["t"]) });
        _rig.AddTopic("too-large", 20_000);

        (await a.SendAsync(a.Request with { Matches = new("t.*", ["t", "too-large"]) })).Error.ShouldBe(BrokerErrorCode.None);

        a.Assigned.Count.ShouldBe(4);
    }

    [Fact]
    public async Task A_member_keeps_its_topics_while_its_pattern_cannot_be_matched()
    {
        TestConsumer a = new(_rig, "a");
        await a.SendAsync(a.JoinRequest() with { Pattern = "t.*", Matches = new("t.*", ["t"]) });
        _rig.AddTopic("t2");

        (await a.SendAsync(a.Request with { KeepsMatches = true })).MemberId.ShouldBe("a");

        a.Assigned.Count.ShouldBe(4);
        (await a.SendAsync(a.Request with { KeepsMatches = true, Pattern = "new" })).PatternToMatch.ShouldBe("new");
        (await a.BeatAsync()).PatternToMatch.ShouldBe("t.*");
    }

    [Fact]
    public async Task A_write_that_throws_an_unexpected_exception_does_not_end_the_group()
    {
        TaskCompletionSource stored = new();
        _rig.Store.BeforeSave = () => stored.Task;
        Task<TestConsumer> first = JoinAsync("a");
        Task<TestConsumer> second = JoinAsync("b");
        _rig.Store.BeforeSave = null;

        stored.SetException(new InvalidOperationException("The driver has a fault."));

        await Should.ThrowAsync<InvalidOperationException>(first);
        await TestConsumer.SettleAsync(await JoinAsync("a"), await second);
    }

    private Task<TestConsumer> JoinAsync(string id) => new TestConsumer(_rig, id).JoinAsync("t");

    // The first member has given up two partitions, but has not reported that yet. Its newest target takes a third.
    private async Task<(TestConsumer First, TestConsumer[] Others)> RevokeTwiceAsync()
    {
        TestConsumer a = await JoinAsync("a");
        TestConsumer b = await JoinAsync("b");
        await a.BeatAsync();
        a.Revoke();
        return (a, [b, await JoinAsync("c"), await JoinAsync("d")]);
    }
}
