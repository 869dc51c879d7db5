using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamHouse.FrontEnds.Kafka.Polling;

/// <summary>
/// The system calls of an event loop. Socket calls never block, whatever the socket's mode. They hold the handle, so that another thread cannot close
/// it and have its file descriptor reused during the call.
/// </summary>
internal static unsafe partial class SocketCalls
{
    /// <summary>Data is available (EPOLLIN).</summary>
    public const uint Readable = 0x1;

    /// <summary>There is room to send (EPOLLOUT).</summary>
    public const uint Writable = 0x4;

    /// <summary>The client has stopped sending (EPOLLRDHUP).</summary>
    public const uint ReadEnded = 0x2000;

    /// <summary>The connection broke or ended in both directions (EPOLLERR, EPOLLHUP).</summary>
    public const uint Ended = 0x8 | 0x10;

    private const uint EdgeTriggered = 1u << 31;
    private const int ControlAdd = 1;
    private const int CloseOnExec = 0x80000;
    private const int DoNotWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int More = 0x8000;
    private const uint PipeDoesNotWait = 2;
    private const int Interrupted = 4;
    private const int WouldBlock = 11;

    // struct epoll_event is packed on x86-64 only.
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;
    private static readonly int EventData = EventBytes - sizeof(long);

    /// <summary>Creates an epoll instance.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public static SafeFileHandle CreatePoll() => new(Checked("epoll_create1", EpollCreate(CloseOnExec)), ownsHandle: true);

    /// <summary>Creates a descriptor that <see cref="Wake"/> makes readable.</summary>
    /// <exception cref="IOException">The process has no file descriptors left.</exception>
    public static SafeFileHandle CreateWaker() => new(Checked("eventfd", EventFd(0, CloseOnExec)), ownsHandle: true);

    /// <summary>Starts reporting the descriptor's current state and every later change, in both directions.</summary>
    /// <exception cref="IOException">The user's limit of watched descriptors is reached, or memory is short.</exception>
    /// <param name="poll">The epoll instance.</param>
    /// <param name="descriptor">The descriptor to watch.</param>
    /// <param name="name">Identifies the descriptor in reported changes.</param>
    public static void Watch(SafeFileHandle poll, int descriptor, long name)
    {
        byte* change = stackalloc byte[16];
        *(uint*)change = Readable | Writable | ReadEnded | EdgeTriggered;
        *(long*)(change + EventData) = name;
        _ = Checked("epoll_ctl", EpollControl(poll, ControlAdd, descriptor, change));
    }

    /// <summary>Waits for changes.</summary>
    /// <param name="poll">The epoll instance.</param>
    /// <param name="changes">Receives the changes, which <see cref="Change"/> reads. Must be pinned.</param>
    /// <param name="milliseconds">Maximum time to wait; negative waits without limit.</param>
    /// <returns>The number of changes.</returns>
    public static int Wait(SafeFileHandle poll, byte[] changes, int milliseconds)
    {
        fixed (byte* events = changes)
        {
            int count = EpollWait(poll, events, changes.Length / EventBytes, milliseconds);
            return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked("epoll_wait", count);
        }
    }

    /// <summary>Waits for one socket. It does not hold the handle, because .NET resets a connection that is closed while its handle is held.</summary>
    /// <param name="descriptor">If it is closed and reused meanwhile, the result is wrong. The next attempt on the handle fails in any case.</param>
    /// <param name="events"><see cref="Readable"/> or <see cref="Writable"/>.</param>
    /// <param name="milliseconds">Maximum time to wait.</param>
    /// <returns>Whether an attempt is worthwhile.</returns>
    public static bool WaitForOne(int descriptor, uint events, int milliseconds)
    {
        Watched watched = new(descriptor, (short)events, Found: 0);
        return Poll(&watched, 1, milliseconds) > 0;
    }

    /// <summary>Reads a change that <see cref="Wait"/> has reported.</summary>
    public static (uint Events, long Name) Change(ReadOnlySpan<byte> changes, int index)
    {
        ReadOnlySpan<byte> change = changes[(index * EventBytes)..];
        return (MemoryMarshal.Read<uint>(change), MemoryMarshal.Read<long>(change[EventData..]));
    }

    /// <summary>Ends a wait that watches <paramref name="waker"/>.</summary>
    /// <exception cref="ObjectDisposedException">The descriptor is closed.</exception>
    public static void Wake(SafeFileHandle waker)
    {
        ulong one = 1;
        _ = Write(waker, &one, sizeof(ulong));
    }

    /// <summary>Receives the available data without waiting.</summary>
    /// <returns>Number of bytes; 0 if the client has stopped sending; negative if no data is available.</returns>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="ObjectDisposedException">The socket was closed.</exception>
    public static int Receive(SafeSocketHandle socket, Span<byte> buffer)
    {
        fixed (byte* bytes = buffer)
        {
            nint received;
            do
            {
                received = Recv(socket, bytes, (nuint)buffer.Length, DoNotWait);
            }
            while (received < 0 && Marshal.GetLastPInvokeError() == Interrupted);
            return Transferred("recv", received);
        }
    }

    /// <summary>Sends as much as the socket accepts without waiting.</summary>
    /// <returns>Number of bytes sent; negative if there is no room.</returns>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="ObjectDisposedException">The socket was closed.</exception>
    public static int Send(SafeSocketHandle socket, ReadOnlySpan<Piece> pieces, bool hasMore = false)
    {
        fixed (Piece* first = pieces)
        {
            Message message = new() { Pieces = first, PieceCount = (nuint)pieces.Length };
            nint sent;
            do
            {
                sent = SendMessage(socket, &message, DoNotWait | NoSignal | (hasMore ? More : 0));
            }
            while (sent < 0 && Marshal.GetLastPInvokeError() == Interrupted);
            return Transferred("sendmsg", sent);
        }
    }

    /// <summary>Moves bytes from a pipe to a socket, like <see cref="Send"/>. Only this call needs a socket that is not blocking.</summary>
    public static int Splice(SafeHandle pipe, SafeSocketHandle socket, int bytes)
    {
        nint sent;
        do
        {
            sent = SplicePages(pipe, null, socket, null, (nuint)bytes, PipeDoesNotWait);
        }
        while (sent < 0 && Marshal.GetLastPInvokeError() == Interrupted);
        return sent == 0 ? throw new IOException("splice: the pipe has lost bytes") : Transferred("splice", sent);
    }

    private static int Transferred(string call, nint bytes)
    {
        if (bytes >= 0)
        {
            return (int)bytes;
        }
        return Marshal.GetLastPInvokeError() == WouldBlock ? -1 : Checked(call, -1);
    }

    private static int Checked(string call, int result)
    {
        int error = Marshal.GetLastPInvokeError();
        return result >= 0 ? result : throw new IOException($"{call}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int EpollCreate(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int EpollControl(SafeFileHandle poll, int operation, int descriptor, byte* change);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int EpollWait(SafeFileHandle poll, byte* events, int eventsMax, int timeout);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(Watched* watched, nuint count, int timeout);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial int EventFd(uint value, int flags);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint Write(SafeFileHandle file, void* data, nuint bytes);

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Recv(SafeSocketHandle socket, byte* buffer, nuint bytes, int flags);

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    private static partial nint SendMessage(SafeSocketHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "splice", SetLastError = true)]
    private static partial nint SplicePages(SafeHandle pipe, long* from, SafeSocketHandle socket, long* to, nuint bytes, uint flags);

    /// <summary><c>struct iovec</c>. The memory must be pinned.</summary>
    internal struct Piece
    {
        /// <summary>Pointer to the first byte.</summary>
        public byte* Start;

        /// <summary>The number of bytes.</summary>
        public nuint Bytes;
    }

    // struct pollfd
    private readonly record struct Watched(int Descriptor, short Events, short Found);

    // struct msghdr. Fields that are never assigned stay zero.
    private struct Message
    {
        public void* Address;
        public uint AddressBytes;
        public Piece* Pieces;
        public nuint PieceCount;
        public void* Control;
        public nuint ControlBytes;
        public int Flags;
    }
}
