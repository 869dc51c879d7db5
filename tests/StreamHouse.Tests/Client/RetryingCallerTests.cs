using StreamHouse.Client;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

/// <summary>Tests the errors of calls that run out of time.</summary>
public sealed class RetryingCallerTests : ClientRig
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    [Fact]
    public void Last_try_that_is_cut_short_does_not_hide_why_the_others_failed() => Run(() =>
    {
        StreamHouseException error = Fail(remaining => remaining < TimeSpan.FromMilliseconds(500)
            ? new StreamHouseException(StreamHouseErrorCode.TimedOut, "No answer.", isRetriable: true, isOutcomeUnknown: true)
            : new StreamHouseException(StreamHouseErrorCode.NotLeader, "Led elsewhere.", isRetriable: true) { Topic = "t", Partition = 3 });

        error.Code.ShouldBe(StreamHouseErrorCode.NotLeader);
        error.Message.ShouldStartWith("Led elsewhere. ");
        error.IsRetriable.ShouldBeTrue();
        error.IsOutcomeUnknown.ShouldBeTrue();
        error.Topic.ShouldBe("t");
        error.Partition.ShouldBe(3);
    });

    [Fact]
    public void Only_try_that_has_no_answer_timed_out() => Run(() =>
    {
        StreamHouseException error = Fail(_ => new StreamHouseException(StreamHouseErrorCode.TimedOut, "No answer.", isRetriable: true));

        error.Code.ShouldBe(StreamHouseErrorCode.TimedOut);
        error.Message.ShouldBe("No answer.");
    });

    // An attempt that times out uses all its time.
    private StreamHouseException Fail(Func<TimeSpan, StreamHouseException> failure)
    {
        Network.BeforeCall = async (_, timeout) =>
        {
            StreamHouseException error = failure(timeout);
            await Task.Delay(error.Code == StreamHouseErrorCode.TimedOut ? timeout : TimeSpan.Zero, Time);
            throw error;
        };
        RetryingCaller caller = new(Network, new RetryOptions(), Timeout, Time, new Random(1));
        Task<GetTopicResponse> call = caller.CallAsync(AdminService.GetTopic, new GetTopicRequest(), isRepeatable: true, default);
        return Should.Throw<StreamHouseException>(() => Time.Await(call));
    }
}
