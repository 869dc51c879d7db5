using System.Runtime.InteropServices;

namespace StreamHouse.Server.Lifetime;

/// <summary>The process's umask. It protects new files where the data folder itself cannot be closed, as on a volume of another user.</summary>
internal static partial class FileMask
{
    private const uint Others = 0b000_000_111;

    /// <summary>Denies all new files to users outside their group, and keeps a stricter mask.</summary>
    public static void DenyOthers()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Exchange(Exchange(Others) | Others);
        }
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint Exchange(uint mask);
}
