using System.Runtime.InteropServices;

namespace StreamHouse.Cli.Shell;

/// <summary>
/// Finds out whether standard output has lost its reader. The console's stream of .NET ignores that, and reports each write as done.
/// </summary>
internal static class OutputPipe
{
    private const int StandardOutput = 1;
    private const short ErrorOrHangUp = 0x8 | 0x10;

    public static bool IsClosed()
    {
        Polled output = new(StandardOutput, 0, 0);
        return !OperatingSystem.IsWindows() && Poll(ref output, 1, 0) == 1 && (output.Happened & ErrorOrHangUp) != 0;
    }

    [DllImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Poll(ref Polled descriptor, nuint count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Polled(int Descriptor, short Wanted, short Happened);
}
