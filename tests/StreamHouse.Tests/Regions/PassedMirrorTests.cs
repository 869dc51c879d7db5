using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Regions;

/// <summary>Group offsets pass a mirror that cannot keep up, and the warning lasts as long as its reason.</summary>
public sealed class PassedMirrorTests : MirrorRig
{
    [Fact]
    public async Task Slow_mirror_delays_only_its_own_offsets_and_the_seals()
    {
        Set((TopicConfig.SealedName, "false"));
        await CreateAsync("slow");
        await CreateAsync();
        Source.Held = "slow";
        (Source.Commits[("g", "t")], Source.Commits[("g", "slow")]) = (4, 11);
        await UntilProblemAsync("Group offsets wait until the mirror 'slow'");

        Clock.Advance(TimeSpan.FromSeconds(30));

        await UntilOffsetAsync("g", 4);
        Source.Commits[("g", "t")] = 7;
        await UntilOffsetAsync("g", 7);
        (await UntilAsync(m => m.Problem is null)).Warnings.ShouldHaveSingleItem().ShouldContain("lag or have stopped: slow.");
        (await Rig.Store.FetchOffsetsAsync("g", Ct)).Count.ShouldBe(1);
        await Mirrors.PromoteAsync("t", Promotion.Planned, Ct);
        await UntilProblemAsync("The source is not sealed yet. The last group offsets wait until the mirror 'slow'");
        await Mirrors.PromoteAsync("t", Promotion.Cancel, Ct);

        Source.Commits.TryRemove(("g", "slow"), out _);
        Source.Held = null;
        Show(0, 11);
        await UntilAsync(m => m.Warnings.Count == 0);
        (await OffsetAsync("g")).ShouldBe(7);
    }

    [Theory]
    [InlineData("paused and deleted")]
    [InlineData("forced and deleted")]
    [InlineData("forced and replaced")]
    public async Task Warning_outlasts_the_mirror_of_an_output(string fate)
    {
        Source.Topics = ["t", "output"];
        await CreateAsync("output");
        await CreateAsync();
        await (fate.StartsWith("paused", StringComparison.Ordinal) ? Mirrors.PauseAsync("output", Ct) : PromoteAsync(Promotion.Forced, "output"));
        (Source.Held, Source.Commits[("pipeline", "t")]) = ("output", 5);
        await UntilOffsetAsync("pipeline", 5);
        await UntilAsync(m => m.Warnings.Count > 0);

        // A failback replaces a topic that has stray records.
        Source.Replaced = fate.EndsWith("replaced", StringComparison.Ordinal) ? "output" : null;
        await (Source.Replaced is null ? (Task)Mirrors.DeleteAsync("output", Ct) : UntilAsync(m => m.StrayOffsets == 0, "output"));
        foreach (long offset in (long[])[6, 7])
        {
            Source.Commits[("pipeline", "t")] = offset;
            await UntilOffsetAsync("pipeline", offset);
        }

        (await UntilAsync(_ => true)).Warnings.ShouldHaveSingleItem().ShouldMatch("no longer mirrored.*: output\\..*pipeline");
        Source.Topics = ["t"];
        await UntilAsync(m => m.Warnings.Count == 0);
    }

    [Fact]
    public async Task Branch_of_a_reset_does_not_count_as_missing()
    {
        Source.Topics = ["t", "t.diverged", "t.diverged-2", "users.diverged"];
        Array.ForEach([.. Source.Topics], topic => Source.Commits[("billing", topic)] = 4);
        await CreateAsync();

        (await UntilAsync(m => m.Warnings.Count > 0)).Warnings.ShouldHaveSingleItem().ShouldEndWith("here: users.diverged of billing.");
    }

    [Fact]
    public async Task Changelog_that_was_promoted_before_a_failback_counts_as_missing()
    {
        const string Changelog = "app-counts-changelog";
        Source.Topics = [Changelog];
        await CreateAsync(Changelog);
        await PromoteAsync(Promotion.Planned, Changelog);
        Source.Replaced = Changelog;
        await Eventually.TrueAsync(async () => (await Rig.Store.ReadLinksAsync(Ct)).Mirrors[0].IsRetired);
        Set((LinkFacts.Generation, "2"), ("retention.ms", "-1"));
        Source.Commits[("app", "t")] = 1;

        await CreateAsync();

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldEndWith($": {Changelog} of app.");
    }

    [Fact]
    public async Task Promotion_names_a_group_that_follows_in_only_one_of_its_mirrors()
    {
        (Source.Commits[("app", "t")], Source.Commits[("app", "second")]) = (1, 1);
        await Mirrors.CreateAsync(new MirrorRequest("east") { Topic = "second", Groups = "other" }, Ct);
        await CreateAsync();

        (await PromoteAsync()).Warnings.ShouldHaveSingleItem().ShouldEndWith(": second of app.");
    }
}
