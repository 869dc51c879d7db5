using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

public sealed class SqliteFileTopicStoreTests : TopicStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

public sealed class SqliteMemoryTopicStoreTests : TopicStoreContract;

/// <summary>A temporary folder for a metadata file.</summary>
internal sealed class TemporaryMetadataFile : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-metadata-").FullName;

    public string Path => System.IO.Path.Combine(_folder, "metadata.db");

    public SqliteOptions Options => new() { Path = Path };

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

public sealed class SqliteFileSessionTests : SessionStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

public sealed class SqliteMemorySessionTests : SessionStoreContract;

public sealed class SqliteFileLeaseTests : LeaseStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

public sealed class SqliteMemoryLeaseTests : LeaseStoreContract;

public sealed class SqliteFileManifestTests : ManifestStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

public sealed class SqliteMemoryManifestTests : ManifestStoreContract;

public sealed class SqliteFileGroupOffsetTests : GroupStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

public sealed class SqliteMemoryGroupOffsetTests : GroupStoreContract;

public sealed class SqliteFileObjectLedgerTests : ObjectLedgerContract
{
    protected override Task<IMetadataStore> OpenAsync() => OpenFileAsync();
}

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
