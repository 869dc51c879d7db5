using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.Storage.Files.Systems;

/// <summary>macOS. Its <c>fsync</c> leaves the data in the drive's cache, so syncs use <c>F_FULLFSYNC</c>.</summary>
internal sealed partial class MacFiles : PosixFiles
{
    private const int FullSync = 51;
    private const int NoSuchControl = 25;
    private const int NotSupported = 45;

    protected override int Locked => 35;

    protected override int QuotaExceeded => 69;

    protected override int CloseOnExec => 0x1000000;

    public override void Sync(SafeFileHandle file, string path)
    {
        int error;
        do
        {
            error = ErrorOf(fcntl(file, FullSync));
        }
        while (error == Interrupted);

        // Some network file systems have only fsync. After any other error, a second sync could succeed although the data is lost.
        if (error is NotSupported or NoSuchControl or InvalidArgument)
        {
            base.Sync(file, path);
        }
        else if (error != 0)
        {
            throw SyncFailure(path, error);
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command);
}
