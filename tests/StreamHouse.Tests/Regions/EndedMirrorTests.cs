using StreamHouse.Contracts.Mirrors;

namespace StreamHouse.Tests.Regions;

/// <summary>A server keeps no notes about a mirror or a promotion that has ended.</summary>
public sealed class EndedMirrorTests : MirrorRig
{
    private int Notes => Rig.Broker.Engine.Links.Keeper.Notes;

    [Theory]
    [InlineData(Promotion.Cancel)]
    [InlineData(Promotion.Forced)]
    public async Task Promotion_is_forgotten_however_it_ends(Promotion end)
    {
        Rig.NextOptions = Rig.NextOptions with { Regions = Rig.NextOptions.Regions with { StandstillTime = TimeSpan.FromMinutes(10) } };
        await Rig.RestartAsync();
        await CreateAsync();
        await Mirrors.PromoteAsync("t", Promotion.Planned, Ct);
        await Eventually.TrueAsync(() => Notes > 0);

        await Mirrors.PromoteAsync("t", end, Ct);

        await Eventually.TrueAsync(() => Notes == 0);
    }

    [Fact]
    public async Task Stall_is_forgotten_with_its_mirror()
    {
        await CreateAsync();
        Source.Deleted = "t";
        await Eventually.TrueAsync(() => Notes >= 2);

        await Rig.Broker.TopicAdmin.DeleteAsync(Topic.Id, Ct);

        await Eventually.TrueAsync(() => Notes == 0);
    }

    [Fact]
    public async Task Unreadable_group_is_forgotten_with_its_mirror()
    {
        Source.Groups = ["denied"];
        await CreateAsync();
        await Eventually.TrueAsync(() => Notes == 2);

        await Rig.Broker.TopicAdmin.DeleteAsync(Topic.Id, Ct);

        await Eventually.TrueAsync(() => Notes == 0);
    }

    [Fact]
    public async Task Groups_of_the_source_are_forgotten_with_the_last_mirror()
    {
        await CreateAsync();
        Source.Commits[("app", "t")] = 15;
        Show(15, 20);
        await UntilAsync(m => m.Partitions[0].Offset == 20);
        Notes.ShouldBe(1, "the mirror has asked whether a group needs the deleted records");

        await Rig.Broker.TopicAdmin.DeleteAsync(Topic.Id, Ct);

        await Eventually.TrueAsync(() => Notes == 0);
    }
}
