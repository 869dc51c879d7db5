using StreamHouse.Broker.Segments;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>The objects in a node's folder. A call that the death of its process interrupts has no effect.</summary>
internal sealed class SimFiles(SimFolder folder, SimMachine machine) : IObjectStore
{
    public SortedDictionary<string, byte[]> Stored { get; } = new(StringComparer.Ordinal);

    public string Location => folder.Path;

    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        byte[] bytes = [.. content.SelectMany(piece => piece.ToArray())];
        return RunAsync(() =>
        {
            if (folder.FreeBytes < SimFolder.FileBytes)
            {
                throw new ObjectStoreFullException("No space left.");
            }
            if (!Stored.TryAdd(key, bytes))
            {
                throw new ObjectExistsException(key);
            }
            machine.Wrote?.Invoke(key, bytes);
            return true;
        });
    }

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct) => RunAsync(() =>
    {
        byte[] bytes = Stored.GetValueOrDefault(key) ?? throw new ObjectNotFoundException(key);
        ReadOnlySpan<byte> rest = bytes.AsSpan((int)Math.Min(position, bytes.Length));
        rest[..Math.Min(rest.Length, destination.Length)].CopyTo(destination.Span);
        return Math.Min(rest.Length, destination.Length);
    });

    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        RunAsync<IReadOnlyList<StoredObject>>(() =>
        [
            .. Stored.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(file.Key, after) > 0)
                .Take(limit).Select(file => new StoredObject(file.Key, file.Value.Length, machine.Process.Clock.GetUtcNow())),
        ]);

    public Task DeleteAsync(string key, CancellationToken ct) => RunAsync(() => Stored.Remove(key));

    public Task CheckAsync(CancellationToken ct) => Task.CompletedTask;

    private Task<T> RunAsync<T>(Func<T> act) => WorldCall.RunAsync(machine.Process, folder.DrawSyncTime(), act, TimeSpan.Zero, inProcess: true);
}
