namespace StreamHouse.Tests.Client.Groups;

public sealed class LeavingTests : GroupConsumerRig
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Disposal_during_a_join_commits_unless_that_join_hangs(bool isAnswered) => Run(partitions: 2, () =>
    {
        GroupUser leaver = Join(new() { AutoCommitInterval = TimeSpan.FromMinutes(10) });
        Append(0, 3);
        Advance(10);
        TaskCompletionSource answer = new();
        leaver.JoinDelay = answer.Task;
        GroupUser next = Join();
        Advance(4);

        Task disposal = leaver.DisposeAsync().AsTask();
        Advance(1);
        _ = isAnswered && answer.TrySetResult();
        Advance(20);

        disposal.IsCompletedSuccessfully.ShouldBeTrue();
        (leaver.Records.Count, next.Partitions.Length, next.Records.Count).ShouldBe((3, 2, isAnswered ? 0 : 3));
    });
}
