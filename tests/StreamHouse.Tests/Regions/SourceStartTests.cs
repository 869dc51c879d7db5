using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Regions;

/// <summary>Compaction has removed the last record that both sides had, so only the starts of servers tell two histories apart.</summary>
public sealed class SourceStartTests : MirrorRig
{
    [Theory]
    [InlineData("1:a,2:b,3:c", "compact", MirroringState.Copying, 12)]
    [InlineData("5:e,6:f", "compact", MirroringState.Copying, 12)]
    [InlineData("1:a,2:other", "compact", MirroringState.Diverged, 10)]
    [InlineData("1:a", "compact", MirroringState.Diverged, 10)]
    [InlineData("1:a,2:other", "delete", MirroringState.Copying, 12)]
    public async Task Mirror_stops_if_its_compacted_source_has_lost_the_start_that_it_knows(
        string starts, string policy, MirroringState state, long end)
    {
        Set((LinkFacts.Starts, "1:a,2:b"));
        await CreateAsync();
        await UntilAsync(m => m.Partitions[0].Offset == 10);

        await Rig.RestartAsync(() => Task.Run(() =>
        {
            Set(("cleanup.policy", policy), (LinkFacts.Starts, starts));
            Source.Show(0, 12, At(10), At(11));
        }));

        await UntilAsync(m => m.State == state && m.Partitions[0].Offset == end);
        Rig.Status(Topic).LogEndOffset.ShouldBe(end);
    }

    // The source's leader moves at version 9, without a start. A snapshot of the running servers from before that has all starts.
    [Theory]
    [InlineData("1:a-2,2:b-8", MirroringState.Diverged, 11)]
    [InlineData("1:a-2,2:b,3:c-9", MirroringState.Diverged, 11)]
    [InlineData("1:a-2,2:b-10", MirroringState.Copying, 12)]
    public async Task Mirror_stops_if_its_compacted_source_has_lost_an_epoch_of_the_start_that_it_knows(string starts, MirroringState state, long end)
    {
        Set(("cleanup.policy", "compact"), (LinkFacts.Starts, "1:a-2"), (LinkFacts.StartsVersion, "5"));
        await CreateAsync();
        await Rig.RestartAsync(() => Task.Run(() =>
        {
            Set(("cleanup.policy", "compact"), (LinkFacts.Starts, "1:a-2"), (LinkFacts.StartsVersion, "9"));
            Show(0, 11);
        }));
        await UntilAsync(m => m.Partitions[0].Offset == 11);

        await Rig.RestartAsync(() => Task.Run(() =>
        {
            Set(("cleanup.policy", "compact"), (LinkFacts.Starts, starts), (LinkFacts.StartsVersion, "12"));
            Source.Show(0, 12, At(11));
        }));

        await UntilAsync(m => m.State == state && Rig.Status(Topic).LogEndOffset == end);
    }

    [Theory]
    [InlineData(true, (int)SealStep.TakeOver, 0)]
    [InlineData(false, (int)SealStep.TakeOver, 2)]
    [InlineData(true, (int)SealStep.Hold, 2)]
    [InlineData(true, (int)SealStep.Release, 2)]
    public async Task Failback_without_a_common_record_needs_the_known_start_and_the_takeover(bool isKnown, int step, long stray)
    {
        await Rig.Broker.TopicAdmin.CreateAsync("t", 1, Durability.Object, TopicConfig.Default, Ct);
        await Rig.AppendAsync(Topic, "v", "v");
        await ClaimAsync((SealStep)step);
        string start = isKnown ? ServerStarts.FindLast((await Rig.Store.ReadSettingsAsync(Ct))[ServerStarts.Name])! : "2:lost";
        Set(
            (TopicConfig.SealedName, "false"), (LinkFacts.MirrorOf, $"{Topic.Id}"), (LinkFacts.PromotedOffsets, "0:2:-1"),
            (LinkFacts.PromotedStart, start));
        Source.Show(0, 4, At(2), At(3));

        MirrorRestartInfo back = await Mirrors.FailBackAsync(new MirrorRequest("east") { Topic = "t" }, _ => Task.CompletedTask, Ct);

        (back.Branch, back.StrayOffsets).ShouldBe((stray > 0 ? "t.diverged" : null, stray));
        back.Mirror.Warnings.Any(warning => warning.Contains("can differ from the source")).ShouldBe(stray > 0);
    }

    [Fact]
    public async Task Forced_promotion_remembers_that_the_mirror_had_diverged()
    {
        Set((LinkFacts.Starts, "1:a,2:b"));
        await CreateAsync();
        Set(("cleanup.policy", "compact"), (LinkFacts.Starts, "1:a,2:other"));
        await UntilAsync(m => m.State == MirroringState.Diverged);

        (await PromoteAsync(Promotion.Forced)).Warnings.ShouldContain(warning => warning.EndsWith("had diverged: 0."));
    }

    [Fact]
    public async Task Only_links_get_the_starts_and_each_start_adds_one()
    {
        await Rig.CreateTopicAsync();
        string before = (await Mirrors.ReadFactsAsync(Topic, isForLink: true, Ct))[LinkFacts.Starts];

        await Rig.RestartAsync();

        (await Mirrors.ReadFactsAsync(Topic, isForLink: true, Ct))[LinkFacts.Starts].ShouldStartWith($"{before},3:");
        long.Parse((await Mirrors.ReadFactsAsync(Topic, isForLink: true, Ct))[LinkFacts.StartsVersion]).ShouldBeGreaterThan(1);
        (await Mirrors.ReadFactsAsync(Topic, isForLink: false, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public void Full_chain_drops_its_oldest_start_and_ignores_nonsense()
    {
        string chain = Enumerable.Range(0, ServerStarts.Length + 1).Aggregate("x,-1:y,:", (last, _) => ServerStarts.Extend(last, Guid.Empty, 1));

        chain.Split(',').Length.ShouldBe(ServerStarts.Length);
        chain.ShouldStartWith("2:");
    }
}
