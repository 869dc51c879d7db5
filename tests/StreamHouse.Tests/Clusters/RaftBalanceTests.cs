using StreamHouse.Broker.Metadata;
using StreamHouse.Tests.Metadata;

namespace StreamHouse.Tests.Clusters;

[Collection(nameof(SharedNodes))]
[Full]
public sealed class RaftBalanceTests(SharedNodes nodes) : BalanceStoreContract
{
    protected override ValueTask CloseAsync() => nodes.AwaitEqualTablesAsync();

    protected override Task<IMetadataStore> OpenAsync() => nodes.ResetAsync(Clock);
}
