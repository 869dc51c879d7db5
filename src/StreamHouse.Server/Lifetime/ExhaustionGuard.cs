using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Server.Lifetime;

/// <summary>Ends a server of a fleet that runs out of memory or file descriptors. The other servers then take over within a second.</summary>
/// <remarks>
/// Such a server cannot be trusted to recover. An allocation can fail in the middle of any change, and the runtime remembers libraries and types that
/// it could not load. Meanwhile its ports stay open, so clients and other servers wait for it. Libraries catch these errors and retry, so the guard
/// looks at exceptions when they are thrown.
/// </remarks>
internal sealed class ExhaustionGuard
{
    private readonly LastResort _system = LastResort.ForThisSystem();
    private readonly byte[] _noMemory;
    private readonly byte[] _noDescriptors;

    private ExhaustionGuard(LogFormat format)
    {
        _noMemory = Line(format, "The server ran out of memory or threads, and exits. Raise its limits, or lower MemoryBytesMax.");
        _noDescriptors = Line(format, "The server ran out of file descriptors, and exits. Raise ulimit -n, or the system's fs.file-max.");
    }

    /// <summary>Guards the process for the rest of its life.</summary>
    public static void Install(LogFormat format)
    {
        ExhaustionGuard guard = new(format);

        // Binding and compiling need memory and descriptors, so do them now.
        Marshal.PrelinkAll(guard._system.GetType());
        RuntimeHelpers.PrepareMethod(guard._system.GetType().GetMethod(nameof(LastResort.Exit))!.MethodHandle);
        guard.Check(new IOException());
        AppDomain.CurrentDomain.FirstChanceException += (_, thrown) => guard.Check(thrown.Exception);
    }

    private void Check(Exception error)
    {
        if (error is not (OutOfMemoryException or IOException or SocketException))
        {
            return;
        }
        // If a new thread cannot get a descriptor, the runtime reports that it is out of memory.
        if ((!_system.HasDescriptors() ? _noDescriptors : error is OutOfMemoryException ? _noMemory : null) is { } line)
        {
            // Logging and an orderly exit would need memory and descriptors.
            _system.Exit(line, ExitCode.Exhausted);
        }
    }

    private static byte[] Line(LogFormat format, string message) => Encoding.UTF8.GetBytes(
        (format == LogFormat.Json ? $$"""{"level":"Critical","category":"StreamHouse.Server","message":"{{message}}"}""" : message) + "\n");
}
