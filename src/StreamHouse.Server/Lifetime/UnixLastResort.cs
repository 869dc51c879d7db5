using System.Runtime.InteropServices;

namespace StreamHouse.Server.Lifetime;

/// <summary>Linux and macOS, whose numbers are the same here.</summary>
internal sealed partial class UnixLastResort : LastResort
{
    private const int StandardError = 2;
    private const int SystemHasNoFiles = 23;
    private const int ProcessHasNoFiles = 24;

    public override bool HasDescriptors()
    {
        int probe = Open("/dev/null\0"u8, 0);
        if (probe < 0)
        {
            return Marshal.GetLastPInvokeError() is not (SystemHasNoFiles or ProcessHasNoFiles);
        }
        _ = Close(probe);
        return true;
    }

    public override void Exit(ReadOnlySpan<byte> line, int code)
    {
        _ = Write(StandardError, line, line.Length);
        ExitAtOnce(code);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true)]
    private static partial int Open(ReadOnlySpan<byte> path, int flags);

    [LibraryImport("libc", EntryPoint = "close")]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void ExitAtOnce(int code);
}
