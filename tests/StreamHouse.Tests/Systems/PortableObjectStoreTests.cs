using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Systems;

public sealed class PortableObjectStoreTests : ObjectStoreContract, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-objects-").FullName;
    private readonly FolderObjectStore _store;

    public PortableObjectStoreTests() => _store = new(new FolderStoreOptions { Path = _folder }, Platform.Portable);

    protected override IObjectStore Store => _store;

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
