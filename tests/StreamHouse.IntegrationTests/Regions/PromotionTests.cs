using System.Net;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Kafka;

namespace StreamHouse.IntegrationTests.Regions;

public sealed class PromotionTests
{
    [Fact]
    public async Task Drill_passes_with_a_mirror_a_promoted_topic_and_a_sealed_one()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        await DrillAsync(rig.West);

        await rig.West.RunAsync("mirror promote orders");

        await DrillAsync(rig.West);
        await DrillAsync(rig.East);

        static async Task DrillAsync(Region region)
        {
            using TempFolder vault = new();
            await region.RunAsync($"backup create --to {vault.Path}");
            await region.RunAsync($"cluster drill --from {vault.Path}", 0, "can be restored");
        }
    }

    [Fact]
    public async Task Planned_promotion_and_failback_in_place_move_the_writers_there_and_back()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await using Producer atEast = east.Client.CreateProducer();
        await using Producer atWest = west.Client.CreateProducer();
        await ShouldRefuseAsync(west, atWest);
        await atEast.SendAsync("orders", default, "d"u8.ToArray());
        await east.RunAsync("group reset-offsets billing --topic orders --to-offset 4 --execute");

        await west.RunAsync("mirror promote orders", 0, "Promoted orders without loss.");

        (await west.ReadOffsetAsync("billing", "orders")).ShouldBe(4);
        (await atWest.SendAsync("orders", default, "e"u8.ToArray())).Offset.ShouldBe(4);
        await ShouldRefuseAsync(east, atEast);
        await west.RunAsync("mirror promote orders", 0, "Promoted orders without loss.");
        await west.RunAsync("group reset-offsets billing --topic orders --to-offset 5 --execute");

        await east.RunAsync("mirror failback orders --link west", 0, "a mirror of orders at west in place", "streamctl mirror promote orders");
        await east.Client.Mirrors.PromoteAsync("orders");
        await east.Client.Mirrors.WaitForPromotionAsync("orders").WaitAsync(Eventually.Limit);

        (await atEast.SendAsync("orders", default, "f"u8.ToArray())).Offset.ShouldBe(5);
        (await east.ReadAsync("orders")).ShouldBe(["a", "b", "c", "d", "e", "f"]);
        (await east.ReadOffsetAsync("billing", "orders")).ShouldBe(5);
        await ShouldRefuseAsync(west, atWest);
    }

    [Fact]
    public async Task Promotion_that_waits_for_a_transaction_times_out_and_is_cancelled()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await east.CreateAsync("payments", "p");
        await west.RunAsync("mirror create payments --link east");
        await using Producer producer = east.CreateTransactionalProducer();
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync("orders", default, "open"u8.ToArray());

        await west.RunAsync(
            "mirror promote --pattern .* --timeout 100ms", 1, "Mirror orders is not promoted after 100 ms.", "The promotion goes on.",
            "streamctl mirror promote orders --cancel");

        // The second promotion has begun although the first one never ends.
        await west.Client.Mirrors.WaitForPromotionAsync("payments").WaitAsync(Eventually.Limit);
        TaskCompletionSource<MirrorInfo> told = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Task waiting = west.Client.Mirrors.WaitForPromotionAsync("orders", mirror => told.TrySetResult(mirror));
        (await told.Task.WaitAsync(Eventually.Limit)).Problem.ShouldNotBeNullOrEmpty();
        await west.RunAsync("mirror promote --pattern .* --cancel", 0, "Cancelled the promotion of orders.");

        (await Should.ThrowAsync<StreamHouseException>(waiting)).Code.ShouldBe(StreamHouseErrorCode.InvalidRequest);
        await west.RunAsync("mirror promote payments --cancel", 2);
        await transaction.CommitAsync();
        await Eventually.TrueAsync(async () => await east.ProduceOverKafkaAsync("orders", null, "d") == KafkaErrorCode.None);
        await west.UntilItHasAsync("orders", "a", "b", "c", "open", "d");
    }

    [Fact]
    public async Task Forced_promotion_tells_its_loss_and_failback_keeps_the_stray_records_in_a_branch()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await east.Client.Records.SetMasksAsync("orders", new RecordMasks { Paths = ["$.card"] });
        await using Producer producer = east.CreateTransactionalProducer();
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync("orders", default, "x"u8.ToArray());
        await producer.SendAsync("orders", default, "y"u8.ToArray());
        await west.UntilAsync("orders", mirror => mirror is { LagOffsets: 2, Problem: { } problem } && problem.Contains("transaction is open"));

        CliRun forced = await west.RunAsync("mirror promote orders --force", 0, "by force", "lower bound", "Transactions can be incomplete.");

        forced.Lines[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries).ShouldBe(["0", "3", "2"]);
        await west.RunAsync("produce orders d");
        await transaction.CommitAsync();
        await west.UntilAsync("orders", mirror => mirror.StrayOffsets == 3);

        await east.RunAsync("mirror failback orders --link west", 0, "The branch orders.diverged keeps the former records, with 3 stray offsets.");

        await east.UntilItHasAsync("orders", "a", "b", "c", "d");
        (await east.ReadAsync("orders.diverged")).ShouldBe(["a", "b", "c", "x", "y"]);
        (await east.Client.Records.GetRulesAsync("orders.diverged")).Masks.Paths.ShouldBe(["$.card"]);
        (await east.Client.Records.GetRulesAsync("orders")).Masks.Paths.ShouldBe(["$.card"]);
    }

    [Fact]
    public async Task Restore_keeps_the_present_seal_and_not_that_of_its_checkpoint()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        string open = (await east.RunAsync("checkpoint create --output template={{takenAt}}")).Output.Trim();
        await west.RunAsync("mirror promote orders");

        await east.RunAsync($"topic restore orders --at {open} --yes");

        await east.RunAsync("produce orders no", 1);
        string closed = (await east.RunAsync("checkpoint create --output template={{takenAt}}")).Output.Trim();
        await east.RunAsync("topic alter orders --config streamhouse.sealed=false");
        await east.RunAsync($"topic restore orders --at {closed} --yes");
        await east.RunAsync("produce orders yes");
    }

    [Fact]
    public async Task Undelete_keeps_the_seal_although_an_open_topic_has_taken_the_name()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await west.RunAsync("mirror promote orders");

        // Its steward would seal the new topic at its next look.
        await west.StopAsync();
        await east.RunAsync("topic delete orders --yes");
        await east.CreateAsync("orders");

        await east.RunAsync("topic undelete orders --replace");

        await east.RunAsync("produce orders no", 1);
    }

    [Fact]
    public async Task Only_a_forced_promotion_ends_without_the_source()
    {
        await using RegionRig rig = await RegionRig.StartMirroredAsync();
        (Region east, Region west) = rig;
        await east.StopAsync();

        await west.RunAsync("mirror promote orders --timeout 100ms", 1);
        await west.RunAsync("mirror promote orders --force", 0, "Promoted orders by force.");

        await west.RunAsync("produce orders d");
        (await west.ReadAsync("orders")).ShouldBe(["a", "b", "c", "d"]);
    }

    private static async Task ShouldRefuseAsync(Region region, Producer producer)
    {
        // Several batches are in flight, so that the producer must mend its sequence.
        Task[] sends = [.. Enumerable.Range(0, 3).Select(_ => producer.SendAsync("orders", default, new byte[600_000]).AsTask())];
        foreach (Task send in sends)
        {
            StreamHouseException refusal = await Should.ThrowAsync<StreamHouseException>(send);
            (refusal.Code, refusal.IsRetriable, refusal.IsOutcomeUnknown).ShouldBe((StreamHouseErrorCode.TopicReadOnly, false, false));
        }
        (await region.ProduceOverKafkaAsync("orders", null, "no")).ShouldBe(KafkaErrorCode.PolicyViolation);
        (await region.SendAsync("""POST /v1/topics/orders/records {"records":[{"value":"no"}]}""", HttpStatusCode.Conflict))
            .GetProperty("code").GetString().ShouldBe("TopicReadOnly");
        await region.RunAsync("produce orders no", 1);
    }
}
