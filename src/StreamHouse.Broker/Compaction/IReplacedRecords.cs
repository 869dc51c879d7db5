using StreamHouse.Records;

namespace StreamHouse.Broker.Compaction;

/// <summary>Tells a pass which records have a newer record of their key. Not thread-safe.</summary>
internal interface IReplacedRecords
{
    /// <summary>The end of the records that the pass compacts. Each record below it replaces all older ones of its key.</summary>
    long End { get; }

    /// <summary>Prepares <see cref="Contains"/> for the records of a batch.</summary>
    /// <returns>False if the caller must await <see cref="LoadAsync"/>, and then try again.</returns>
    bool TryPrepare(in RecordBatchView batch);

    /// <summary>Loads what the last call of <see cref="TryPrepare"/> has missed, if anything.</summary>
    ValueTask LoadAsync(CancellationToken ct);

    /// <summary>Announces the next <see cref="KeyMap.PrefetchedRecords"/> records.</summary>
    void Prefetch(RecordReader records);

    /// <summary>Whether a record is replaced. It must have a key, and lie below <see cref="End"/>.</summary>
    bool Contains(in Record record);
}
