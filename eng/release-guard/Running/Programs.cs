namespace StreamHouse.ReleaseGuard.Running;

/// <summary>Runs one command line of streamctl.</summary>
public delegate Task<CommandResult> StreamctlRunner(string[] args, string input, IReadOnlyDictionary<string, string> environment);

/// <summary>The server and streamctl of one version.</summary>
/// <param name="Server">Path of the server.</param>
/// <param name="Streamctl">Runs streamctl. Tests do this in their own process, which is faster.</param>
public sealed record Programs(string Server, StreamctlRunner Streamctl)
{
    /// <summary>The programs in a folder.</summary>
    public static Programs In(string folder) => new(
        Path.Combine(folder, "streamhouse"),
        (args, input, environment) => Command.RunAsync(Path.Combine(folder, "streamctl"), args, input, environment));
}

/// <summary>The parts of the product that early releases lack.</summary>
public sealed record Features(bool Logins, bool Transactions, bool Compaction, bool Fleets, bool Checkpoints)
{
    public static Features All { get; } = new(true, true, true, true, true);

    /// <summary>Reads the features from the lines of a release's <c>settings.txt</c>.</summary>
    public static Features Of(IReadOnlyCollection<string> settings)
    {
        return new Features(Has("Security:"), Has("Transactions:"), Has("Compaction:"), Has("Postgres:"), Has("Recovery:"));

        bool Has(string section) => settings.Any(line => line.StartsWith(section, StringComparison.Ordinal));
    }
}
