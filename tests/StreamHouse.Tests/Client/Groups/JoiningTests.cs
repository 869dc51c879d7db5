namespace StreamHouse.Tests.Client.Groups;

public sealed class JoiningTests
{
    private readonly GroupConsumerRig _rig = new(partitions: 2);

    [Fact]
    public void Commit_waits_for_the_answer_to_a_join_whose_generation_has_begun() => _rig.Time.Run(() =>
    {
        GroupUser first = _rig.Join(new() { AutoCommit = false });
        _rig.Append(0, 3);
        _rig.Advance(10);
        TaskCompletionSource answer = new();
        first.Transport.JoinDelay = answer.Task;
        GroupUser next = _rig.Join();
        _rig.Advance(4);

        Task commit = first.Consumer.CommitAsync();
        _rig.Advance(1);
        commit.IsCompleted.ShouldBeFalse();
        answer.SetResult();
        _rig.Advance(10);

        commit.IsCompletedSuccessfully.ShouldBeTrue();
        (first.Records.Count, next.Partitions.Length, next.Records.Count).ShouldBe((3, 1, 0));
    });
}
