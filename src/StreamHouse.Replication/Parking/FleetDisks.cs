using System.Numerics;
using System.Runtime.InteropServices;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Records;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Parking;

/// <summary>The parked objects of a fleet, in the folders of its holders. Thread-safe.</summary>
/// <remarks>No rows list the copies. A key puts the holders in an order, in which a PUT fills them and a read asks them.</remarks>
/// <param name="links">Reaches the peer ports, also that of this server.</param>
/// <param name="listHolders">Returns all holders, and whether each has a session.</param>
/// <param name="clock">The clock.</param>
internal sealed class FleetDisks(INodeLinks links, Func<IEnumerable<(ReplicaHolder Holder, bool IsLive)>> listHolders, TimeProvider clock)
    : IObjectStore
{
    private const int CopiesMin = 3;

    /// <summary>A call has this time, and a second for each MiB.</summary>
    private static readonly TimeSpan CallTime = TimeSpan.FromSeconds(5);

    public string Location => "the holders' folders";

    /// <summary>Returns the highest replication factor. A parked tail must be as safe as it was in the logs.</summary>
    public Func<int> FindFactor { get; init; } = static () => CopiesMin;

    public async Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        using var joined = RentedBytes.Join(content);
        CopyRow copy = new(key, 0, 0, Crc32C.Compute(joined.Memory.Span), joined.Length);
        (ReplicaHolder Holder, bool IsLive)[] holders = Order(key);
        int copies = Math.Max(CopiesMin, FindFactor());
        (int live, int needed) = (holders.Count(h => h.IsLive), (Math.Min(copies, holders.Length) / 2) + 1);
        List<IOException> faults = [];
        int asked = 0;
        while (asked < live && asked - faults.Count < copies)
        {
            IOException?[] results = await TaskWaits.AllAsync(
                holders[asked..Math.Min(live, copies + faults.Count)].Select(h => TryAsync(h.Holder, CallNames.StoreCopy, copy, joined.Memory, ct)));
            asked += results.Length;
            faults.AddRange(results.OfType<IOException>());
        }
        if (asked - faults.Count < needed)
        {
            string wanted = needed == 1 ? "1 copy" : $"{needed} copies";
            string message = $"Cannot park '{key}': it needs {wanted}, and {live} holders run. {faults.FirstOrDefault()?.Message}".TrimEnd();
            await DeleteAsync(key, ct);
            throw faults.Exists(e => e is ObjectStoreFullException)
                ? new ObjectStoreFullException(message)
                : new ObjectStoreException(message) { IsTransient = true };
        }
    }

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        IOException? fault = null;
        foreach ((ReplicaHolder holder, _) in Order(key))
        {
            try
            {
                return await CopyCalls.ReadInRangesAsync(
                    key, position, destination, range => CallAsync(holder, CallNames.ReadCopy, range, default, ct));
            }
            catch (IOException e)
            {
                fault = e is ObjectNotFoundException ? fault : e;
            }
        }
        throw fault is null
            ? new ObjectNotFoundException(key)
            : new ObjectStoreException($"No holder with a copy of '{key}' can be read now: {fault.Message}", fault) { IsTransient = true };
    }

    /// <summary>Listings serve the search for orphans, which sees a parked object once it is in the bucket.</summary>
    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<StoredObject>>([]);

    /// <summary>A holder that misses this call uploads its copy later, and the search for orphans deletes that.</summary>
    public Task DeleteAsync(string key, CancellationToken ct) =>
        TaskWaits.AllAsync(listHolders().Where(h => h.IsLive).Select(h => TryAsync(h.Holder, CallNames.DeleteCopy, key, default, ct)));

    public Task CheckAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>The live holders come first. Among them, each zone has its turn before any has a second one.</summary>
    private (ReplicaHolder Holder, bool IsLive)[] Order(string key)
    {
        uint hash = Crc32C.Compute(MemoryMarshal.AsBytes(key.AsSpan()));
        return
        [
            .. listHolders().OrderBy(h => BitOperations.Crc32C(hash, (uint)h.Holder.Id) * 0x9E3779B1).GroupBy(h => (h.IsLive, h.Holder.Zone))
                .SelectMany(zone => zone.Index()).OrderBy(h => !h.Item.IsLive).ThenBy(h => h.Index).Select(h => h.Item),
        ];
    }

    private async Task<IOException?> TryAsync(ReplicaHolder holder, string call, object head, ReadOnlyMemory<byte> body, CancellationToken ct)
    {
        try
        {
            (await CallAsync(holder, call, head, body, ct)).Dispose();
            return null;
        }
        catch (IOException e)
        {
            return e;
        }
    }

    private async Task<RentedBytes> CallAsync(ReplicaHolder holder, string call, object head, ReadOnlyMemory<byte> body, CancellationToken ct)
    {
        using ProgressLimit limit = new(CallTime + TimeSpan.FromSeconds(body.Length >> 20), clock, next: null, ct);
        try
        {
            Envelope request = new(default, 0, ClusterJson.Write(head), body);
            return Replies.Open(await links.CallAsync(holder.Address, call, request.Encode(), limit.Token));
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new NodeUnavailableException($"Agent '{holder.AgentId}' has not answered in time.", e);
        }
    }
}
