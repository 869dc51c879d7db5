using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Sites;

/// <summary>
/// Builds the servers of a test, on free loopback ports: <c>TestSite.Quiet.With("Audit:Enabled=true").StartEmbeddedAsync()</c>. It is immutable.
/// The integration tests add processes, fleets and regions.
/// </summary>
internal sealed record TestSite
{
    private static readonly (BackgroundWork Work, string Off)[] Switches =
    [
        (BackgroundWork.Retention, "Lifecycle:RetentionInterval=1d"),
        (BackgroundWork.Checkpoints, "Recovery:Enabled=false"),
        (BackgroundWork.TimedUploads, "LocalUploads:FlushInterval=1h"),
        (BackgroundWork.Merging, "Merging:Enabled=false"),
        (BackgroundWork.Compaction, "Compaction:Interval=1d"),
    ];

    // In the quick tier, a slow machine must not cut a stop short.
    private static readonly string[] Defaults =
        ["KafkaPort=0", "GrpcPort=0", "HttpPort=0", .. Tier.IsQuick ? new[] { $"ShutdownTimeout={Eventually.Limit}" } : []];

    /// <summary>No background work. A test asks for it by its kind. For retention, uploads and compaction, it can also set the interval.</summary>
    public static TestSite Quiet { get; } = new();

    /// <summary>All background work, as in production. It is for audits, guides and fleets.</summary>
    public static TestSite Busy { get; } = Quiet.With(BackgroundWork.All);

    /// <summary>All background work except retention. It writes the objects that a cluster copies.</summary>
    public static TestSite WithoutRetention { get; } = Quiet.With(BackgroundWork.AllButRetention);

    /// <summary>Only merging and compaction, so the records stay in the tails.</summary>
    public static TestSite WithoutUploads { get; } = Quiet.With(BackgroundWork.Merging | BackgroundWork.Compaction);

    /// <summary>The data folder, which is kept. Null for a temporary one.</summary>
    public string? Folder { get; private init; }

    /// <summary>The settings that the test has given.</summary>
    public IReadOnlyList<string> Given { get; private init; } = [];

    private BackgroundWork Work { get; init; }

    public static string CreateFolder() => Directory.CreateTempSubdirectory("streamhouse-test-").FullName;

    public TestSite In(string? folder) => this with { Folder = folder };

    public TestSite With(BackgroundWork work) => this with { Work = Work | work };

    /// <param name="settings">As <c>key=value</c>. A later one wins, and one without a value removes its key.</param>
    public TestSite With(params IEnumerable<string> settings) => this with { Given = [.. Given, .. settings] };

    /// <summary>Adds the settings of a rig. Those of the test win.</summary>
    public TestSite WithDefaults(params IEnumerable<string> settings) => this with { Given = [.. settings, .. Given] };

    /// <summary>Leaves the ports to the product's defaults and the environment.</summary>
    public TestSite WithUsualPorts() => With("KafkaPort", "GrpcPort", "HttpPort");

    /// <param name="change">Replaces some of the server's surroundings, such as its clock.</param>
    /// <exception cref="StreamHouseServerException">The server has refused to start.</exception>
    public Task<EmbeddedServer> StartEmbeddedAsync(Func<Surroundings, Surroundings>? change = null) => EmbeddedServer.StartAsync(this, change);

    /// <summary>Returns a cluster in this process. The test starts its nodes.</summary>
    public TestCluster CreateCluster(int voters) => new(voters, this);

    /// <summary>Returns the folders, ports and settings of a cluster, for a test that hosts the nodes itself.</summary>
    public ClusterSite CreateClusterSite(int voters) => new(voters, this);

    public StreamHouseServerOptions ToOptions(LogLines? log = null, TextWriter? output = null)
    {
        StreamHouseServerOptions options = new() { LoggerFactory = log, Output = output ?? TextWriter.Null };
        if (Folder is not null)
        {
            options.Settings["DataDir"] = Folder;
        }
        string[] all = [.. Defaults, .. Switches.Where(s => !Work.HasFlag(s.Work)).Select(s => s.Off), .. Given];
        foreach (string[] pair in all.Select(setting => setting.Split('=', 2)))
        {
            options.Settings.Remove(pair[0]);
            if (pair.Length == 2)
            {
                options.Settings[pair[0]] = pair[1];
            }
        }
        return options;
    }

    /// <summary>Fails a test of the quick tier if the server is part of a cluster or a fleet.</summary>
    public void CheckTier()
    {
        if (ToOptions().Settings.TryGetValue("Mode", out string? mode) && mode != "Unified")
        {
            Tier.RequireFull("elections and sessions on the real clock");
        }
    }
}
