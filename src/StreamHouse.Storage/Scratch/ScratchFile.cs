using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Storage.Scratch;

/// <summary>An open file without a name. Its calls run on a thread of its own, so that a slow disk does not block the thread pool.</summary>
/// <param name="file">The file, which this instance closes.</param>
/// <param name="thread">The thread, which this instance stops.</param>
/// <param name="bytesMax">See <see cref="IScratchFile.BytesMax"/>.</param>
/// <param name="measureRoom">Returns the bytes that the disk can spare now.</param>
internal sealed class ScratchFile(FileStream file, FolderThreads thread, long bytesMax, Func<long> measureRoom) : IScratchFile
{
    public long BytesMax => bytesMax;

    public Task WriteAsync(long position, ReadOnlyMemory<byte> bytes, CancellationToken ct) => RunAsync(() => Write(position, bytes.Span), ct);

    public Task ReadAsync(long position, Memory<byte> destination, CancellationToken ct) => RunAsync(() => Read(position, destination.Span), ct);

    public async ValueTask DisposeAsync()
    {
        // Freeing a large file takes a while.
        await RunAsync(file.Dispose, CancellationToken.None);
        thread.Dispose();
    }

    private void Write(long position, ReadOnlySpan<byte> bytes)
    {
        // Producers may have filled the disk since the file was created.
        if (measureRoom() < bytes.Length)
        {
            throw new IOException("The disk is nearly full. Add space.");
        }
        file.Position = position;
        file.Write(bytes);
    }

    private void Read(long position, Span<byte> destination)
    {
        file.Position = position;
        file.ReadExactly(destination);
    }

    private Task<bool> RunAsync(Action call, CancellationToken ct) => thread.RunAsync(
        () =>
        {
            try
            {
                call();
                return true;
            }
            catch (Exception e) when (e is UnauthorizedAccessException or ArgumentOutOfRangeException)
            {
                // .NET reports a file that has reached the system's limit for its size as a wrong argument.
                throw new IOException(e.Message, e);
            }
        },
        ct);
}
