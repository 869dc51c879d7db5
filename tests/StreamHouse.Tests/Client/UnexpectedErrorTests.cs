using StreamHouse.Client;
using StreamHouse.Tests.Client.Groups;

namespace StreamHouse.Tests.Client;

/// <summary>Exceptions that no code of the client expects. They reach the user, and the client continues.</summary>
public sealed class UnexpectedErrorTests : GroupConsumerRig
{
    private static InvalidOperationException Bug => new("a bug, says the test");

    [Fact]
    public void Producer_fails_the_record_and_delivers_the_next_one() => Run(() =>
    {
        Network.Bug = Bug;
        Task<RecordMetadata> failed = Send("a");
        Time.Settle();
        failed.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().InnerException!.Message.ShouldBe("a bug, says the test");

        Time.Await(Send("b")).Offset.ShouldBe(0);
        Time.Await(Producer.DisposeAsync().AsTask());
    });

    [Fact]
    public void Producer_sends_a_batch_again_whose_outcome_is_unknown() => Run(() =>
    {
        Warm();
        Holds = false;
        Network.Bug = Bug;

        Time.Await(Send("a")).Offset.ShouldBe(1);
        Time.Await(Producer.DisposeAsync().AsTask());
    });

    [Fact]
    public void Group_member_tells_the_user_and_joins_again() => Run(() =>
    {
        Append(0, 3);
        Network.Bug = Bug;
        GroupUser user = Join();
        Advance(1);
        user.Reading.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(StreamHouseErrorCode.Internal);

        Read(user.Consumer, 1)[0].Offset.ShouldBe(0);
        Time.Await(user.Consumer.DisposeAsync().AsTask());
    });

    [Fact]
    public void Reader_tells_the_user_and_reads_on() => Run(() =>
    {
        GroupUser user = Join();
        Advance(1);
        Append(0, 1);
        Advance(1);
        user.Records.Count.ShouldBe(1);

        Network.BreakSubscriptions();
        Network.Bug = Bug;
        Advance(1);
        user.Reading.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(StreamHouseErrorCode.Internal);
        Append(0, 1);

        Read(user.Consumer, 1)[0].Offset.ShouldBe(1);
        Time.Await(user.Consumer.DisposeAsync().AsTask());
    });
}
