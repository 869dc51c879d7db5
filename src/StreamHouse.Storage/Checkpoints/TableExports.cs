using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Storage.Checkpoints;

/// <summary>Runs work on one snapshot of the metadata. See <see cref="ISqlExecutor.ExportAsync"/>.</summary>
internal delegate Task SnapshotReader(Func<SqlSession, bool> work, CancellationToken ct);

/// <inheritdoc/>
internal sealed class TableExports(SnapshotReader read, RecoveryKey? key, TimeProvider clock) : ITableExports
{
    /// <summary>Null unless this process is part of a Raft cluster.</summary>
    public Func<bool>? LeadsMetadata { get; init; }

    public Func<long> ReadRulesVersion { get; init; } = static () => 0;

    public bool? IsWriter => LeadsMetadata?.Invoke();

    public long RulesVersion => ReadRulesVersion();

    public ITableExport Begin(Guid hold) => new TableExport(read, hold, key);

    public async Task<ITopicRows?> LoadTopicAsync(CheckpointContents contents, IAsyncEnumerable<byte[]> parts, string name, Guid? deleted) =>
        await TopicRows.LoadAsync(contents, parts, name, deleted, clock);
}
