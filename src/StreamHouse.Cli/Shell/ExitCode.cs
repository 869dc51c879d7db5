namespace StreamHouse.Cli.Shell;

/// <summary>The exit codes of streamctl. They never change. docs/use/streamctl.md and <c>streamctl --help</c> list them.</summary>
internal static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Success = 0;

    /// <summary>The command failed for a reason without its own code.</summary>
    public const int Failure = 1;

    /// <summary>The command line is wrong, or a name or setting in it is invalid.</summary>
    public const int Usage = 2;

    /// <summary>The topic, partition, offset, group, node or file does not exist.</summary>
    public const int NotFound = 3;

    /// <summary>The server cannot be reached, or is shutting down.</summary>
    public const int Unreachable = 4;

    /// <summary>Stored data is damaged.</summary>
    public const int Damaged = 5;

    /// <summary>The thing to create already exists.</summary>
    public const int AlreadyExists = 6;

    /// <summary>The login was refused, or the user lacks a right.</summary>
    public const int NotAllowed = 7;

    /// <summary><c>health</c>: a check fails, but all partitions accept records.</summary>
    public const int Degraded = 8;

    /// <summary><c>health</c>: a partition has no leader, or no server accepts records.</summary>
    public const int Unavailable = 9;

    /// <summary>Ctrl+C (SIGINT) interrupted the command.</summary>
    public const int Interrupted = 130;

    /// <summary>SIGTERM ended the command.</summary>
    public const int Terminated = 143;
}
