using StreamHouse.Broker.Segments;
using StreamHouse.Testing.Resources;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The store of a test server in memory keeps the contract of the real ones.</summary>
public sealed class TestServerObjectStoreTests : ObjectStoreContract
{
    protected override IObjectStore Store { get; } = new MemoryObjectStore(PacedClock.Instance);
}
