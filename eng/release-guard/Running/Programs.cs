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
