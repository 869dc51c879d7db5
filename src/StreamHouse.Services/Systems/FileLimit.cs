using StreamHouse.Contracts;

namespace StreamHouse.Services.Systems;

/// <summary>Reads the operating system's limit of open files and sockets. It never changes the limit.</summary>
internal abstract class FileLimit
{
    /// <summary>The limit of the process, or <see cref="long.MaxValue"/>. On Unix, .NET has already raised it as far as it may.</summary>
    public abstract long Max { get; }

    /// <summary>Number of descriptors that count towards the limit now.</summary>
    public abstract int Open { get; }

    public static FileLimit ForThisSystem(Platform platform) =>
        OperatingSystem.IsWindows() ? new WindowsFileLimit()
        : new UnixFileLimit(platform == Platform.Native && OperatingSystem.IsLinux() ? "/proc/self/fd" : "/dev/fd");
}
