using System.Runtime.InteropServices;

namespace StreamHouse.Server.Lifetime;

/// <summary>Windows. It has no limit of open files that a server could reach.</summary>
internal sealed partial class WindowsLastResort : LastResort
{
    private const int StandardError = -12;
    private const nint ThisProcess = -1;

    public override bool HasDescriptors() => true;

    public override void Exit(ReadOnlySpan<byte> line, int code)
    {
        _ = WriteFile(GetStdHandle(StandardError), line, line.Length, out _, 0);
        _ = TerminateProcess(ThisProcess, code);
    }

    [LibraryImport("kernel32.dll")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32.dll")]
    private static partial int WriteFile(nint file, ReadOnlySpan<byte> bytes, int count, out int written, nint overlapped);

    [LibraryImport("kernel32.dll")]
    private static partial int TerminateProcess(nint process, int code);
}
