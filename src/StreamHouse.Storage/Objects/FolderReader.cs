using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Reads for the folder store. It does not fill the page cache, because that costs more than reading a fast disk again. While the disk is slow, it
/// does (ADR 11). Blocking; safe for concurrent use.
/// </summary>
internal sealed class FolderReader(DurableFiles files, string root, DiskTurns turns, OpenFiles open, TimeProvider clock)
{
    private const int StepBytes = 1 << 20;

    private readonly ConcurrentBag<Memory<byte>> _steps = [];
    private readonly DiskSpeed _disk = new(clock);

    /// <summary>Null if nothing is known about the page cache.</summary>
    public PageCache? Pages { get; init; }

    /// <summary>See <see cref="IObjectStore.TryPin"/>.</summary>
    /// <remarks>On a slow disk, the blocks that are read ahead fill the page cache. Pinning them would end the reading ahead.</remarks>
    public PinnedRange? TryPin(string key, long position, int length) => _disk.IsSlow ? null : Pages?.TryPin(Path.Join(root, key), position, length);

    /// <summary>See <see cref="IObjectStore.ReadAsync"/>.</summary>
    public int Read(string key, long position, Span<byte> destination)
    {
        string path = Path.Join(root, key);
        int done = _disk.IsSlow ? 0 : TryReadDirect(path, position, destination);
        try
        {
            return done > 0 && done == destination.Length ? done : ReadRest(path, position, destination, done);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ObjectNotFoundException(key, e);
        }
    }

    // Merges and compaction read long ranges that are not aligned. A copy through one buffer costs them less than filling the page cache.
    private int TryReadDirect(string path, long position, Span<byte> destination)
    {
        int done = TryReadAligned(path, position, destination);
        if (done > 0 || destination.Length <= StepBytes)
        {
            return done;
        }
        Memory<byte> step = _steps.TryTake(out Memory<byte> idle) ? idle : MemoryPages.AllocateForDisk(StepBytes);
        PacedTransfer pace = new(turns);
        while (done < destination.Length)
        {
            int skipped = (int)((position + done) % AlignedMemory.AlignmentBytes);
            Span<byte> piece = step.Span[..pace.NextStep(StepBytes)];
            pace.WaitForTurn(piece.Length);
            int read = Math.Min(TryReadAligned(path, position + done - skipped, piece) - skipped, destination.Length - done);
            if (read <= 0)
            {
                break;
            }
            step.Span.Slice(skipped, read).CopyTo(destination[done..]);
            done += read;
        }
        _steps.Add(step);
        return done;
    }

    // Never fails. The caller reads the rest in the usual way, which reports errors.
    private int TryReadAligned(string path, long position, Span<byte> destination)
    {
        if (DirectFile.CountReadable(position, destination) is not (> 0 and int bytes))
        {
            return 0;
        }
        (SafeFileHandle? kept, long stamp) = open.Take(path);
        if ((kept ?? files.TryOpenDirect(path, FileAccess.Read)) is not { } file)
        {
            return 0;
        }
        (long began, TimeSpan waited) = (clock.GetTimestamp(), CoreWait.Measure());
        int done = files.TryReadDirect(file, destination[..bytes], position);
        waited = CoreWait.Measure() - waited;
        if (done > 0)
        {
            _disk.Add(done, clock.GetElapsedTime(began), waited);
        }
        if (done == destination.Length)
        {
            open.Return(path, file, stamp);
        }
        else
        {
            file.Dispose();
        }
        return done;
    }

    private static int ReadRest(string path, long position, Span<byte> destination, int done)
    {
        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        while (done < destination.Length && RandomAccess.Read(file, destination[done..], position + done) is > 0 and var read)
        {
            done += read;
        }
        return done;
    }
}
