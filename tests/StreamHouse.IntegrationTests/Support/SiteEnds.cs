using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Regions;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>What a <see cref="TestSite"/> can start only in the integration tests.</summary>
internal static class SiteEnds
{
    /// <summary>Starts the real program, and waits until it is ready.</summary>
    /// <inheritdoc cref="LaunchProcess"/>
    public static async Task<ServerProcess> StartProcessAsync(
        this TestSite site, IReadOnlyDictionary<string, string>? environment = null, IEnumerable<string>? args = null, string? shell = null)
    {
        ServerProcess server = site.LaunchProcess(environment, args, shell);
        try
        {
            await server.WaitUntilReadyAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the real program, and does not wait.</summary>
    /// <param name="environment">More variables. The site's settings win over them.</param>
    /// <param name="args">More arguments. They win over the site's settings.</param>
    /// <param name="shell">Shell commands to run before the server, such as <c>trap '' XFSZ</c>.</param>
    public static ServerProcess LaunchProcess(
        this TestSite site, IReadOnlyDictionary<string, string>? environment = null, IEnumerable<string>? args = null, string? shell = null)
    {
        site.CheckTier();
        IEnumerable<string> settings = site.In(null).ToOptions().Settings.SelectMany(s => new[] { "--set", $"{s.Key}={s.Value}" });
        return ServerProcess.Launch(site.Folder, [.. settings, .. args ?? []], environment, shell);
    }

    /// <summary>Starts servers at the same time on an empty database, and waits until all are ready.</summary>
    /// <param name="nodes">The number of servers that lead partitions.</param>
    /// <param name="apiServers">The number of servers that lead none.</param>
    /// <param name="zones">The zone of each server.</param>
    /// <param name="ownsPostgres">Whether the fleet gets a PostgreSQL that the test may kill. Other fleets share one.</param>
    public static Task<TestFleet> StartFleetAsync(
        this TestSite site, S3Server s3, int nodes, int apiServers = 0, string[]? zones = null, bool ownsPostgres = false) =>
        TestFleet.StartAsync(site, s3, nodes, apiServers, zones, ownsPostgres);

    /// <summary>Starts embedded servers, each with a link to all others.</summary>
    public static Task<RegionRig> StartRegionsAsync(this TestSite site, int count = 2) => RegionRig.StartAsync(site, count);
}
