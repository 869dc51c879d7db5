using StreamHouse.Broker.Segments;
using StreamHouse.Tests.Metadata;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Clusters;

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftTopicTests(SharedNodes nodes) : TopicStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftSessionTests(SharedNodes nodes) : SessionStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftLeaseTests(SharedNodes nodes) : LeaseStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftManifestTests(SharedNodes nodes) : ManifestStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftGroupTests(SharedNodes nodes) : GroupStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftObjectLedgerTests(SharedNodes nodes) : ObjectLedgerContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftUsageTests(SharedNodes nodes) : UsageStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftSettingTests(SharedNodes nodes) : SettingStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftMergeTests(SharedNodes nodes) : MergeStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftTransactionTests(SharedNodes nodes) : TransactionStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftCompactionTests(SharedNodes nodes) : CompactionStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftSharedObjectTests(SharedNodes nodes) : SharedObjectContract
{
    protected override SharedNodes RaftNodes => nodes;
}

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
[Full]
public sealed class RaftReplicaTests(SharedNodes nodes) : ReplicaStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftHoldTests(SharedNodes nodes) : HoldStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftMirrorTests(SharedNodes nodes) : MirrorStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftSplitTests(SharedNodes nodes) : SplitStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}
