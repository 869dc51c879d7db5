namespace StreamHouse.Server.Lifetime;

/// <summary>System calls that still work when the process has no memory or descriptors left. None of them allocates.</summary>
internal abstract class LastResort
{
    public static LastResort ForThisSystem() => OperatingSystem.IsWindows() ? new WindowsLastResort() : new UnixLastResort();

    /// <summary>Whether the process can open another file.</summary>
    public abstract bool HasDescriptors();

    /// <summary>Writes a line to standard error, and ends the process without any cleanup.</summary>
    public abstract void Exit(ReadOnlySpan<byte> line, int code);
}
