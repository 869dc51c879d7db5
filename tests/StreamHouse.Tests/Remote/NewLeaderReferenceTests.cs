using StreamHouse.Contracts;

namespace StreamHouse.Tests.Remote;

/// <summary>Appends by reference to a leader that does not know which batches the former one has refused.</summary>
public sealed class NewLeaderReferenceTests : ReferenceRig
{
    [Fact]
    public async Task A_batch_that_overtakes_one_which_the_old_leader_refused_is_sent_again_in_order()
    {
        var next = await Rig.AddAsync("b");
        await Api.Broker.Cluster.Admin.MoveAsync(Partition, "b", Ct);
        await UntilLedAsync(next, above: 1);
        (await AppendAsync(0, producer: 8)).BaseOffset.ShouldBe(0);

        // The old leader has refused sequence 0, which did not come through this API server.
        BrokerErrorCode[] answers = [(await AppendAsync(1)).Error, (await AppendAsync(0)).Error, (await AppendAsync(1)).Error];

        answers.ShouldBe([BrokerErrorCode.Overloaded, BrokerErrorCode.None, BrokerErrorCode.None]);
        (await ReadAsync(Api, 1)).ShouldBe(["1:0", "2:1"]);
    }
}
