using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Ports;

/// <summary>A voter's SQLite file. A power failure may undo its last transactions, because the Raft log has them.</summary>
internal interface IMetadataFile : IAsyncDisposable
{
    /// <summary>The only connection that writes. For one thread at a time.</summary>
    SqlSession Writer { get; }

    /// <summary>Completes with the error when a read or a write has met a damaged page. Null if the file cannot tell.</summary>
    Task<Exception>? Damaged => null;

    /// <summary>Runs a transaction on <see cref="Writer"/>, and makes it durable together with all earlier ones.</summary>
    void WriteDurably(Action<SqlSession> work);

    /// <summary>Runs work on one snapshot, which has every completed write. Thread-safe.</summary>
    Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct);

    /// <summary>Copies the file while writes continue. Thread-safe.</summary>
    Task<IMetadataImage> CopyAsync();

    /// <summary>Creates an empty image, which receives another node's copy.</summary>
    IMetadataImage CreateImage();

    /// <summary>Checks an image, and replaces the content of the file with it, durably and in one step. It uses <see cref="Writer"/>.</summary>
    void Install(IMetadataImage image);
}

/// <summary>A copy of a metadata file. Disposing deletes it.</summary>
internal interface IMetadataImage : IDisposable
{
    long Bytes { get; }

    void Read(long position, Span<byte> destination);

    void Append(ReadOnlySpan<byte> bytes);
}
