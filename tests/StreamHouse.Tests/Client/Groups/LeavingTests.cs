namespace StreamHouse.Tests.Client.Groups;

public sealed class LeavingTests
{
    private readonly GroupConsumerRig _rig = new(partitions: 2);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Disposal_during_a_join_commits_unless_that_join_hangs(bool isAnswered) => _rig.Time.Run(() =>
    {
        GroupUser leaver = _rig.Join(new() { AutoCommitInterval = TimeSpan.FromMinutes(10) });
        _rig.Append(0, 3);
        _rig.Advance(10);
        TaskCompletionSource answer = new();
        leaver.Transport.JoinDelay = answer.Task;
        GroupUser next = _rig.Join();
        _rig.Advance(4);

        Task disposal = leaver.DisposeAsync().AsTask();
        _rig.Advance(1);
        _ = isAnswered && answer.TrySetResult();
        _rig.Advance(20);

        disposal.IsCompletedSuccessfully.ShouldBeTrue();
        (leaver.Records.Count, next.Partitions.Length, next.Records.Count).ShouldBe((3, 2, isAnswered ? 0 : 3));
    });
}
