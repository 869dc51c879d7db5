namespace StreamHouse.Client;

/// <summary>Reads the values of records with a serializer of either kind. Thread-safe.</summary>
internal sealed class ValueReader<T>
{
    private readonly IAsyncRecordSerializer? _waiting;
    private readonly Func<ReadOnlySpan<byte>, T> _read;

    /// <summary>A type that the serializer does not know fails here, because that is no fault of a record.</summary>
    public ValueReader(IRecordSerializer serializer)
    {
        _read = serializer.ReaderOf<T>();
        _waiting = TypedBytes.PlainReaderOf<T>() is null ? serializer as IAsyncRecordSerializer : null;
        _waiting?.CheckReadable<T>();
    }

    public ValueTask<T> ReadAsync(ReadOnlyMemory<byte>? value, RecordPart part, CancellationToken ct) =>
        value is not { } bytes ? default : _waiting?.DeserializeAsync<T>(bytes, part, ct) ?? new(_read(bytes.Span));

    /// <summary>Whether a failure of <see cref="ReadAsync"/> says nothing about the record.</summary>
    public bool IsInterruption(Exception failure) => _waiting is not null && failure is StreamHouseException or OperationCanceledException;
}
