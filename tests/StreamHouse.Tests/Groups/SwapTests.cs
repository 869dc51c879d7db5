using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Groups;

/// <summary>Changes of offsets that compare first.</summary>
public sealed class SwapTests
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Swap_sees_a_commit_that_is_still_being_stored()
    {
        await using GroupRig rig = new();
        TopicDescription topic = rig.AddTopic("t");
        await rig.CommitAsync(null, topic, 1);
        rig.Store.BeforeCommit = () => _gate.Task;
        Task<BrokerErrorCode> commit = rig.CommitAsync(null, topic, 7);
        Task<BrokerErrorCode> swap = SwapAsync(rig, new OffsetSwap(new(topic.Id, 0), 1, 0));
        _gate.SetResult();

        (await commit, await swap).ShouldBe((BrokerErrorCode.None, BrokerErrorCode.OffsetsChanged));
        (await OffsetsAsync(rig)).ShouldBe([7]);
        rig.Coordinator.Table.Count.ShouldBe(0);
    }

    [Fact]
    public async Task Of_two_swaps_from_the_same_offset_only_the_first_takes_effect()
    {
        await using GroupRig rig = new();
        TopicDescription topic = rig.AddTopic("t");
        await rig.CommitAsync(null, topic, 5);
        rig.Store.BeforeCommit = () => _gate.Task;
        Task<BrokerErrorCode>[] swaps = [.. new long[] { 0, 9, 0 }.Select(to => SwapAsync(rig, new OffsetSwap(new(topic.Id, 0), 5, to)))];
        _gate.SetResult();

        // The third repeats the first, as after a lost response.
        (await Task.WhenAll(swaps)).ShouldBe([BrokerErrorCode.None, BrokerErrorCode.OffsetsChanged, BrokerErrorCode.None]);
        (await OffsetsAsync(rig)).ShouldBe([0]);
    }

    [Fact]
    public async Task One_unexpected_offset_stops_all_partitions()
    {
        await using GroupRig rig = new();
        TopicDescription topic = rig.AddTopic("t");
        await rig.CommitAsync(null, topic, 5);

        (await SwapAsync(rig, new(new(topic.Id, 1), OffsetSwap.None, 3), new(new(topic.Id, 0), 4, 3))).ShouldBe(BrokerErrorCode.OffsetsChanged);

        (await OffsetsAsync(rig)).ShouldBe([5]);
    }

    [Fact]
    public async Task Group_with_members_is_refused()
    {
        await using GroupRig rig = new();
        TopicDescription topic = rig.AddTopic("t");
        await rig.StableAsync(1);

        (await SwapAsync(rig, new OffsetSwap(new(topic.Id, 0), OffsetSwap.None, 3))).ShouldBe(BrokerErrorCode.GroupNotEmpty);

        (await OffsetsAsync(rig)).ShouldBeEmpty();
    }

    private static Task<BrokerErrorCode> SwapAsync(GroupRig rig, params OffsetSwap[] swaps) =>
        rig.Coordinator.SwapOffsetsAsync(GroupRig.Group, swaps, CancellationToken.None);

    private static async Task<IEnumerable<long>> OffsetsAsync(GroupRig rig) =>
        (await rig.Coordinator.FetchOffsetsAsync(GroupRig.Group, null, CancellationToken.None)).Select(o => o.Offset);
}
