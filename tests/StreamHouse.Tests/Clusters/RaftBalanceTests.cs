using StreamHouse.Tests.Metadata;

namespace StreamHouse.Tests.Clusters;

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftBalanceTests(SharedNodes nodes) : BalanceStoreContract
{
    protected override SharedNodes RaftNodes => nodes;
}
