using StreamHouse.Client;
using StreamHouse.Tests.Client.Groups;

namespace StreamHouse.Tests.Client;

/// <summary>Exceptions that no code of the client expects. They reach the user, and the client continues.</summary>
public sealed class UnexpectedErrorTests
{
    private static InvalidOperationException Bug => new("a bug, says the test");

    [Fact]
    public void Producer_fails_the_record_and_delivers_the_next_one()
    {
        ProducerRig rig = new();
        rig.Time.Run(() =>
        {
            rig.Cluster.Bug = Bug;
            Task<RecordMetadata> failed = rig.Send("a");
            rig.Time.Settle();
            failed.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().InnerException!.Message.ShouldBe("a bug, says the test");

            rig.Time.Await(rig.Send("b")).Offset.ShouldBe(0);
            rig.Time.Await(rig.Producer.DisposeAsync().AsTask());
        });
    }

    [Fact]
    public void Producer_sends_a_batch_again_whose_outcome_is_unknown()
    {
        ProducerRig rig = new();
        rig.RunWarm(() =>
        {
            rig.Cluster.Holds = false;
            rig.Cluster.Bug = Bug;

            rig.Time.Await(rig.Send("a")).Offset.ShouldBe(1);
            rig.Time.Await(rig.Producer.DisposeAsync().AsTask());
        });
    }

    [Fact]
    public void Group_member_tells_the_user_and_joins_again()
    {
        GroupConsumerRig rig = new(1);
        rig.Time.Run(() =>
        {
            rig.Append(0, 3);
            rig.Cluster.Bug = Bug;
            GroupUser user = rig.Join();
            rig.Advance(1);
            user.Reading.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(StreamHouseErrorCode.Internal);

            Task<ConsumedRecord> next = NextAsync(user.Consumer);
            rig.Time.Await(next).Offset.ShouldBe(0);
            rig.Time.Await(user.Consumer.DisposeAsync().AsTask());
        });
    }

    [Fact]
    public void Reader_tells_the_user_and_reads_on()
    {
        GroupConsumerRig rig = new(1);
        rig.Time.Run(() =>
        {
            GroupUser user = rig.Join();
            rig.Advance(1);
            rig.Append(0, 1);
            rig.Advance(1);
            user.Records.Count.ShouldBe(1);

            rig.Cluster.BreakSubscriptions();
            rig.Cluster.Bug = Bug;
            rig.Advance(1);
            user.Reading.Exception!.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(StreamHouseErrorCode.Internal);
            rig.Append(0, 1);

            rig.Time.Await(NextAsync(user.Consumer)).Offset.ShouldBe(1);
            rig.Time.Await(user.Consumer.DisposeAsync().AsTask());
        });
    }

    private static async Task<ConsumedRecord> NextAsync(Consumer consumer) => (await ConsumerReads.ReadAsync(consumer, 1)).Single();
}
