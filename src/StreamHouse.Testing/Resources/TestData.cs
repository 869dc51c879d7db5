using StreamHouse.Hosting.Stores;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Testing.Resources;

/// <summary>The data of a test server, which outlives its restarts: stores in memory, or a temporary folder.</summary>
internal sealed class TestData(bool isInMemory, TimeProvider clock) : IAsyncDisposable
{
    private readonly MemoryObjectStore _objects = new(clock);
    private readonly MemoryLogDevice _log = new();
    private SqlMetadataStore? _database;

    /// <summary>The temporary folder. Null for data in memory.</summary>
    public string? Folder { get; } = isInMemory ? null : Directory.CreateTempSubdirectory("streamhouse-test-").FullName;

    public async Task<ServerStores> OpenInMemoryAsync(CancellationToken ct)
    {
        _database ??= await SqlMetadataStore.OpenInMemoryAsync(clock, ct);

        // Each run of the server measures its calls, so it gets a store of its own over the one database.
        return new ServerStores(new SqlMetadataStore(_database.Executor), _objects, _log);
    }

    public async ValueTask DisposeAsync()
    {
        await (_database?.DisposeAsync() ?? ValueTask.CompletedTask);
        _objects.Clear();
        _log.Clear();
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }
}
