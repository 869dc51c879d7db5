using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Engine;

public sealed class LateCommitTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_commit_of_a_killed_server_may_take_effect_while_the_next_one_recovers(bool hasLaterBatch)
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TaskCompletionSource<ObjectCommit> sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.BeforeCommit = hanging =>
        {
            sent.TrySetResult(hanging);
            return new TaskCompletionSource().Task;
        };
        List<string> expected = [$"{await rig.AppendAsync(topic, "a")}:a"];
        rig.Broker.Uploads.Flush();
        ObjectCommit commit = await sent.Task.WaitAsync(Eventually.Limit, Ct);
        rig.Metadata.BeforeCommit = null;
        if (hasLaterBatch)
        {
            expected.Add($"{await rig.AppendAsync(topic, "b")}:b");
        }
        List<Task<IReadOnlyList<SliceOutcome>>> late = [];
        rig.Metadata.OnCall = method =>
        {
            // The node log is recovered now, and the old session still holds the lease.
            if (method == nameof(IMetadataStore.RegisterSessionAsync))
            {
                late.Add(rig.Store.CommitAsync(commit, CancellationToken.None));
            }
        };

        await rig.CrashAsync();

        (await late.ShouldHaveSingleItem()).ShouldHaveSingleItem().ShouldBe(SliceOutcome.Committed);
        expected.Add($"{await rig.AppendAsync(topic, "c")}:c");
        await rig.TierAsync(topic);
        rig.Broker.Failed.IsCompleted.ShouldBeFalse();
        await rig.RestartAsync();
        (await rig.ReadAllAsync(topic)).ShouldBe(expected);
    }
}
