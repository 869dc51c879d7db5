using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;

namespace StreamHouse.Tests.Regions;

/// <summary>No group skips records of a mirror while all looks well.</summary>
public sealed class SkippedRecordTests : MirrorRig
{
    [Theory]
    [InlineData(true, MirroringState.Behind)]
    [InlineData(false, MirroringState.Copying)]
    public async Task Local_commit_counts_although_the_group_has_passed_deleted_records_at_the_source(bool commitsHere, MirroringState state)
    {
        Source.Commits[("app", "t")] = 10;
        await CreateAsync();
        await UntilOffsetAsync("app", 10);
        await (commitsHere ? CommitAsync("app", 10) : Task.CompletedTask);
        Source.Commits[("app", "t")] = 15;

        Show(15, 20);

        (await UntilAsync(m => m.State == MirroringState.Behind || m.Partitions[0].Offset == 20)).State.ShouldBe(state);
    }

    [Theory]
    [InlineData(5, null, 0, 1)]
    [InlineData(20, 5, 0, 1)]
    [InlineData(20, 10, 8, 0)]
    [InlineData(20, 20, 0, 1, "other")]
    public async Task Reset_of_a_paused_mirror_asks_whether_the_source_has_another_history(
        int end, int? epochEnd, long kept, int warnings, string value = "v")
    {
        await CreateAsync();
        await CommitAsync("local", 8);
        await Mirrors.PauseAsync("t", Ct);
        await Rig.RestartAsync();
        Show(0, end, value);
        Source.EpochEnd = epochEnd is { } offset ? new RemoteOffset(offset, Epoch: 0) : null;

        MirrorRestartInfo reset = await Mirrors.ResetAsync("t", _ => Task.CompletedTask, Ct);

        (await OffsetAsync("local"), reset.Mirror.Warnings.Count).ShouldBe((kept, warnings));
    }

    [Fact]
    public async Task Promotion_knows_at_once_that_a_forced_output_lacks_records()
    {
        Rig.NextOptions = Rig.NextOptions with { Regions = Rig.NextOptions.Regions with { SyncInterval = TimeSpan.FromHours(1) } };
        await Rig.RestartAsync();
        await CreateAsync("output");
        await CreateAsync();
        await PromoteAsync(Promotion.Forced, "output");

        (Source.Held, Source.Commits[("pipeline", "t")]) = ("output", 10);

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldContain("The groups are: pipeline.");
    }

    [Fact]
    public async Task Promotion_names_a_copied_group_that_the_source_now_hides()
    {
        Source.Commits[("billing", "t")] = 4;
        await CreateAsync();
        await CommitAsync("local", 5);
        await UntilOffsetAsync("billing", 4);

        Source.Hidden = ["billing", "local"];

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldEndWith(": billing (the source no longer shows it).");
    }
}
