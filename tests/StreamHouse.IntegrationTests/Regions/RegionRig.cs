using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

/// <summary>Two or three clusters, each with a link to all others.</summary>
internal sealed class RegionRig : IAsyncDisposable
{
    private static readonly string[] Names = ["east", "west", "south"];

    private RegionRig(TestSite site, int count) => All = [.. Names.Take(count).Select(name => new Region(name, site))];

    public Region[] All { get; }

    public Region East => All[0];

    public Region West => All[1];

    public static async Task<RegionRig> StartAsync(TestSite site, int count)
    {
        Tier.RequireFull("mirrors on the real clock");
        RegionRig rig = new(site, count);
        try
        {
            await Task.WhenAll(rig.All.Select(region => region.StartAsync([.. rig.All.Except([region]).Select(other => other.Link)])));
            return rig;
        }
        catch
        {
            await rig.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts two clusters. West has a mirror of east's topic "orders", with the values a, b and c.</summary>
    public static async Task<RegionRig> StartMirroredAsync()
    {
        RegionRig rig = await StartAsync(TestSite.Quiet.With(BackgroundWork.Checkpoints), 2);
        try
        {
            await rig.East.CreateAsync("orders", "a", "b", "c");
            await rig.West.RunAsync("mirror create orders --link east", 0, "Created mirror orders of orders at east, with 1 partition.");
            await rig.West.UntilItHasAsync("orders", "a", "b", "c");
            return rig;
        }
        catch
        {
            await rig.DisposeAsync();
            throw;
        }
    }

    public void Deconstruct(out Region east, out Region west) => (east, west) = (East, West);

    public async ValueTask DisposeAsync() => await Task.WhenAll(All.Select(region => region.DisposeAsync().AsTask()));
}
