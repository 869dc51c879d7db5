namespace StreamHouse.ReleaseGuard.Running;

/// <summary>Runs one command line of streamctl.</summary>
public delegate Task<CommandResult> StreamctlRunner(string[] args, string input, IReadOnlyDictionary<string, string> environment);

/// <summary>The server and streamctl of one version.</summary>
/// <param name="Server">Path of the server.</param>
/// <param name="Streamctl">Runs streamctl.</param>
public sealed record Programs(string Server, StreamctlRunner Streamctl)
{
    /// <summary>Makes a server inside this process from a data folder and settings. If it is null, each server is a process.</summary>
    public Func<string, IEnumerable<string>, IServerHost>? Embed { get; init; }

    /// <summary>The programs in a folder.</summary>
    public static Programs In(string folder) =>
        new(Path.Combine(folder, "streamhouse"), new LoadedStreamctl(Path.GetFullPath(Path.Combine(folder, "streamctl.dll"))).RunAsync);
}

/// <summary>The parts of the product that early releases lack.</summary>
public sealed record Features(
    bool Logins, bool Transactions, bool Compaction, bool Fleets, bool Checkpoints, bool Clusters, bool Schemas, bool Splits, bool Regions)
{
    public static Features All { get; } = new(true, true, true, true, true, true, true, true, true);

    /// <summary>Reads the features from the lines of a release's <c>settings.txt</c>.</summary>
    public static Features Of(IReadOnlyCollection<string> settings)
    {
        return new Features(
            Has("Security:"), Has("Transactions:"), Has("Compaction:"), Has("Postgres:"), Has("Recovery:"), Has("Cluster:Seeds"), Has("Registry:"),
            Has("Splits:"), Has("Regions:"));

        bool Has(string section) => settings.Any(line => line.StartsWith(section, StringComparison.Ordinal));
    }
}
