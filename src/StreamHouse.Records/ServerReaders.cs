using StreamHouse.Records.Compression;

namespace StreamHouse.Records;

/// <summary>
/// Creates the readers of a server. They take turns with large batches (<see cref="UnpackingTurns"/>). So clear or dispose such a reader before an
/// await, and before opening a batch with another one.
/// </summary>
internal static class ServerReaders
{
    /// <summary>A reader that refuses batches which decompress to more than <paramref name="bytesMax"/>.</summary>
    public static RecordBatchReader UpTo(int bytesMax) => new(bytesMax, UnpackingTurns.OfProcess);

    /// <summary>A reader of stored batches, with <see cref="LimitOfLogs"/>.</summary>
    public static RecordBatchReader OfLogs(int acceptedBytesMax) => UpTo(LimitOfLogs(acceptedBytesMax));

    /// <summary>A server with more memory may have accepted the batches of a log, so the default limit holds for them if it is higher.</summary>
    /// <param name="acceptedBytesMax">This server's limit for new batches.</param>
    public static int LimitOfLogs(int acceptedBytesMax) => Math.Max(acceptedBytesMax, RecordBatchReader.DefaultDecompressedBytesMax);
}
