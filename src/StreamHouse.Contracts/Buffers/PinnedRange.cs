using System.Runtime.InteropServices;

namespace StreamHouse.Contracts.Buffers;

/// <summary>
/// Bytes of a file whose pages stay in the page cache until this is disposed. The system cannot read them from the disk again, so a socket gets the
/// same bytes that were verified, without a copy. For one caller at a time.
/// </summary>
public abstract class PinnedRange : IDisposable
{
    /// <summary>Whether the file was written to or cut since the pages were pinned.</summary>
    public abstract bool HasChanged { get; }

    /// <summary>Whether over half of the store's room for such ranges is in use. A range that no response needs yet should then go.</summary>
    public abstract bool IsScarce { get; }

    /// <summary>Copies bytes of the range. Returns false if the file no longer has them.</summary>
    /// <param name="position">The first byte, counted from the start of the range.</param>
    /// <param name="destination">Is filled completely.</param>
    public abstract bool TryRead(int position, Span<byte> destination);

    /// <summary>Returns the pipe that yields a byte next, and how many bytes it has left. Each byte can be taken once, in order.</summary>
    /// <param name="position">The number of bytes taken so far.</param>
    public abstract (SafeHandle Pipe, int Bytes) FindPipe(int position);

    /// <summary>Lets the system evict the pages. Those that a socket has taken stay until the client has received them.</summary>
    public abstract void Dispose();
}

/// <summary>The verified start of a pinned range, and its place among other pieces.</summary>
/// <param name="Index">The number of other pieces that precede it.</param>
/// <param name="Range">The range.</param>
/// <param name="Bytes">How many of its bytes count.</param>
public readonly record struct PinnedPiece(int Index, PinnedRange Range, int Bytes);
