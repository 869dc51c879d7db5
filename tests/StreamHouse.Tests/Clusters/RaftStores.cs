using StreamHouse.Broker.Segments;
using StreamHouse.Tests.Metadata;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Clusters;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftTopicTests : TopicStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftSessionTests : SessionStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftLeaseTests : LeaseStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftManifestTests : ManifestStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftGroupTests : GroupStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftObjectLedgerTests : ObjectLedgerContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftUsageTests : UsageStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftSettingTests : SettingStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftMergeTests : MergeStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftTransactionTests : TransactionStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftCompactionTests : CompactionStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftSharedObjectTests : SharedObjectContract;

[Collection(nameof(SharedNodes))]
[Full]
public sealed class ReplicatedObjectTests(SharedNodes nodes) : ObjectStoreContract
{
    protected override IObjectStore Store { get; } = nodes.OpenObjects(ofHolder: true);
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RemoteObjectTests(SharedNodes nodes) : ObjectStoreContract
{
    protected override IObjectStore Store { get; } = nodes.OpenObjects(ofHolder: false);
}

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftReplicaTests : ReplicaStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftHoldTests : HoldStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftMirrorTests : MirrorStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftSplitTests : SplitStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftQueueTests : QueueStoreContract;

[Collection(nameof(SharedNodes))]
[OnStore(StoreKind.Raft)]
public sealed class RaftBalanceTests : BalanceStoreContract;
