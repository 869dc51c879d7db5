using System.Runtime.InteropServices;

namespace StreamHouse.Threads;

/// <summary>
/// Asks Linux for short turns on a core. From 6.12 on, such a thread interrupts others when it wakes, but gets no larger share of the time. That
/// suits threads which only keep a disk busy. It needs no privilege, and other systems ignore it.
/// </summary>
internal static class ShortTurns
{
    private const ulong TurnNanoseconds = 100_000;
    private const uint NormalPolicy = 0;
    private const ulong NotInherited = 1;

    // The numbers of sched_getattr and sched_setattr. Older C libraries have no functions for them.
    private static readonly (nint Get, nint Set)? Calls = !OperatingSystem.IsLinux() ? null : RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => (315, 314),
        Architecture.Arm64 => (275, 274),
        _ => null,
    };

    /// <summary>Applies to the calling thread. An operator's choice of another policy or a higher priority stays.</summary>
    public static void Ask()
    {
        Attributes own = default;
        if (Calls is var (get, set) && Call(get, 0, ref own, Marshal.SizeOf<Attributes>(), 0) == 0 && own is { Policy: NormalPolicy, Nice: >= 0 })
        {
            own = own with { Flags = NotInherited, Runtime = TurnNanoseconds };
            _ = Call(set, 0, ref own, 0, 0);
        }
    }

    [DllImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Call(nint number, nint thread, ref Attributes attributes, nint third, nint fourth);

    // struct sched_attr
    private readonly record struct Attributes(uint Size, uint Policy, ulong Flags, int Nice, uint Priority, ulong Runtime, ulong Deadline, ulong Period);
}
