using System.Runtime.InteropServices;

namespace StreamHouse.Services.Systems;

/// <summary>Linux and macOS.</summary>
/// <param name="descriptors">The folder that lists the open descriptors of the process.</param>
internal sealed partial class UnixFileLimit(string descriptors) : FileLimit
{
    // RLIMIT_NOFILE
    private static readonly int Resource = OperatingSystem.IsLinux() ? 7 : 8;

    public override long Max => GetLimit(Resource, out Limit limit) == 0 ? (long)Math.Min(limit.Current, long.MaxValue) : long.MaxValue;

    public override int Open => Directory.Exists(descriptors) ? Directory.GetFileSystemEntries(descriptors).Length : 0;

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, out Limit limit);

    private struct Limit
    {
        public ulong Current;
        public ulong Max;
    }
}
