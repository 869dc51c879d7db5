namespace StreamHouse.Tests.Client.Groups;

public sealed class JoiningTests : GroupConsumerRig
{
    [Fact]
    public void Commit_waits_for_the_answer_to_a_join_whose_generation_has_begun() => Run(partitions: 2, () =>
    {
        GroupUser first = Join(new() { AutoCommit = false });
        Append(0, 3);
        Advance(10);
        TaskCompletionSource answer = new();
        first.JoinDelay = answer.Task;
        GroupUser next = Join();
        Advance(4);

        Task commit = first.Consumer.CommitAsync();
        Advance(1);
        commit.IsCompleted.ShouldBeFalse();
        answer.SetResult();
        Advance(10);

        commit.IsCompletedSuccessfully.ShouldBeTrue();
        (first.Records.Count, next.Partitions.Length, next.Records.Count).ShouldBe((3, 1, 0));
    });
}
