using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>The contract over a bucket whose listings have short and empty pages.</summary>
public sealed class S3MockContractTests : ObjectStoreContract, IDisposable
{
    private readonly S3Mock _mock = new();
    private readonly S3ObjectStore _store;

    public S3MockContractTests() =>
        _store = new(_mock.Options with { MultipartFromBytes = 8 << 20 }, PacedClock.Instance, NullLogger<S3ObjectStore>.Instance);

    protected override IObjectStore Store => _store;

    protected override int[] Sizes => [0, 1, 100_000, 9_000_001];

    public void Dispose()
    {
        _store.Dispose();
        _mock.Dispose();
    }
}
