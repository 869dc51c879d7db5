namespace StreamHouse.Services.Starting;

/// <summary>The process's exit codes. docs/reference/configuration.md lists them; the numbers never change.</summary>
internal static class ExitCode
{
    /// <summary>A signal asked the server to stop, and it stopped cleanly.</summary>
    public const int Success = 0;

    /// <summary>An unexpected error in the server.</summary>
    public const int Failure = 1;

    /// <summary>The command line or a setting is invalid. The server printed every error.</summary>
    public const int InvalidConfiguration = 2;

    /// <summary>The data folder cannot be created or written to, or the metadata store does not respond.</summary>
    public const int DataFolderUnusable = 3;

    /// <summary>Another process uses the data folder.</summary>
    public const int DataFolderInUse = 4;

    /// <summary>A port is taken, or the address is not this machine's.</summary>
    public const int AddressUnusable = 5;

    /// <summary>
    /// Metadata, node log or objects are damaged, do not belong together, or were written by a newer version. Or PostgreSQL refuses the server.
    /// </summary>
    public const int DataRefused = 6;

    /// <summary>The object store does not answer or refuses the credentials.</summary>
    public const int ObjectStoreUnusable = 7;

    /// <summary>Writing the node log or uploading failed permanently while the server ran. It could not acknowledge anything more.</summary>
    public const int StorageFailed = 8;

    /// <summary>The stop took longer than <c>ShutdownTimeout</c>. Acknowledged records are safe.</summary>
    public const int DrainTimedOut = 9;

    /// <summary>A second signal ended the process at once, or a signal interrupted <c>--drain</c>.</summary>
    public const int Interrupted = 10;

    /// <summary>Other processes use the metadata, but it belongs to a unified server, or this one is unified.</summary>
    public const int ClusterInUse = 11;

    /// <summary>A newer process has replaced this one. It has the same agent id, or has taken over the metadata of this unified server.</summary>
    public const int Replaced = 12;

    /// <summary>A server of a fleet ran out of memory, threads or file descriptors.</summary>
    public const int Exhausted = 13;

    /// <summary>Another node has recovered the Raft cluster. The next start follows it.</summary>
    public const int Recovered = 14;
}
