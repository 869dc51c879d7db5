using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

[OnStore(StoreKind.File)]
public sealed class SqliteFileTopicStoreTests : TopicStoreContract;

public sealed class SqliteMemoryTopicStoreTests : TopicStoreContract;

/// <summary>A temporary folder for a metadata file.</summary>
internal sealed class TemporaryMetadataFile : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-metadata-").FullName;

    public string Path => System.IO.Path.Combine(_folder, "metadata.db");

    public SqliteOptions Options => new() { Path = Path };

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

[OnStore(StoreKind.File)]
public sealed class SqliteFileSessionTests : SessionStoreContract;

public sealed class SqliteMemorySessionTests : SessionStoreContract;

[OnStore(StoreKind.File)]
public sealed class SqliteFileLeaseTests : LeaseStoreContract;

public sealed class SqliteMemoryLeaseTests : LeaseStoreContract;

[OnStore(StoreKind.File)]
public sealed class SqliteFileManifestTests : ManifestStoreContract;

public sealed class SqliteMemoryManifestTests : ManifestStoreContract;

[OnStore(StoreKind.File)]
public sealed class SqliteFileGroupOffsetTests : GroupStoreContract;

public sealed class SqliteMemoryGroupOffsetTests : GroupStoreContract;

[OnStore(StoreKind.File)]
public sealed class SqliteFileObjectLedgerTests : ObjectLedgerContract;

public sealed class SqliteMemoryObjectLedgerTests : ObjectLedgerContract;

public sealed class SqliteMemoryUsageTests : UsageStoreContract;

public sealed class SqliteMemorySettingTests : SettingStoreContract;

public sealed class SqliteMemoryMergeTests : MergeStoreContract;

public sealed class SqliteMemoryTransactionTests : TransactionStoreContract;

public sealed class SqliteMemoryCompactionTests : CompactionStoreContract;

public sealed class SqliteMemorySharedObjectTests : SharedObjectContract;

public sealed class SqliteMemoryReplicaTests : ReplicaStoreContract;

public sealed class SqliteMemoryHoldTests : HoldStoreContract;

public sealed class SqliteMemoryMirrorTests : MirrorStoreContract;

public sealed class SqliteMemorySplitTests : SplitStoreContract;

public sealed class SqliteMemoryQueueTests : QueueStoreContract;
