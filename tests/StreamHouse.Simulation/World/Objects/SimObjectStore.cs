using StreamHouse.Broker.Segments;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Objects;

/// <summary>One process's connection to the bucket, including all its faults.</summary>
internal sealed class SimObjectStore(SimBucket bucket, SimProcess process) : IObjectStore
{
    // The defaults of a real store, which reports a failure only after all attempts.
    private const int AttemptsMax = 5;
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(20);

    /// <inheritdoc/>
    public string Location => "simulated bucket";

    /// <inheritdoc/>
    public bool IsLocal => bucket.IsLocal;

    /// <inheritdoc/>
    public async Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        byte[] bytes = Gather(content);
        ObjectFaults faults = bucket.Faults;
        if (bucket.Random.Chance(faults.LatePuts))
        {
            TimeSpan late = bucket.Random.Duration(TimeSpan.FromSeconds(1), faults.LateBy);
            _ = WorldCall.RunAsync(process, late, () => bucket.TryPut(key, bytes, process), TimeSpan.Zero, ct: CancellationToken.None);
            await CallAsync(1, static () => true, ct);
            throw new ObjectStoreException("The simulated store did not answer in time.");
        }
        if (!await CallAsync(1, () => bucket.TryPut(key, bytes, process), ct, writes: true))
        {
            throw new ObjectExistsException(key);
        }
    }

    /// <inheritdoc/>
    public async Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct)
    {
        long left = content.Sum(p => (long)p.Length);
        while (bucket.Faults.PutBytesPerSecond is > 0 and int speed && left > 0)
        {
            await WorldCall.RunAsync(process, TimeSpan.FromSeconds(1), static () => true, TimeSpan.Zero, ct: ct);
            progress?.Report(Math.Min(speed, left));
            left -= speed;
        }
        await PutAsync(key, content, ct);
    }

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct) => CallAsync(1, () =>
    {
        SimObject found = bucket.Find(key) ?? throw new ObjectNotFoundException(key);
        int count = (int)Math.Clamp(found.Bytes.Length - position, 0, destination.Length);
        found.Bytes.AsMemory((int)Math.Min(position, found.Bytes.Length), count).CopyTo(destination);
        return count;
    }, ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct) =>
        CallAsync(bucket.Faults.ListSlowness, () =>
        {
            List<StoredObject> found = [];
            foreach ((string key, SimObject stored) in bucket.ListAfter(after ?? ""))
            {
                if (found.Count == limit)
                {
                    break;
                }
                if (key.StartsWith(prefix, StringComparison.Ordinal))
                {
                    found.Add(new StoredObject(key, stored.Bytes.Length, stored.LastModified));
                }
            }
            return (IReadOnlyList<StoredObject>)found;
        }, ct);

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken ct) => CallAsync(1, () =>
    {
        bucket.Delete(key);
        return true;
    }, ct, writes: true);

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => CallAsync(1, static () => true, ct);

    private Task<T> CallAsync<T>(int slowness, Func<T> act, CancellationToken ct, bool writes = false) =>
        FindBreak(writes) is null ? SendAsync(slowness, act, ct) : RetryAsync(slowness, act, writes, ct);

    private BrokenLink? FindBreak(bool writes) =>
        bucket.Links.TryGetValue(process.Name, out BrokenLink link) && link != (writes ? BrokenLink.ReadsHang : BrokenLink.WritesHang) ? link : null;

    private async Task<T> RetryAsync<T>(int slowness, Func<T> act, bool writes, CancellationToken ct)
    {
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            if (FindBreak(writes) is not { } link)
            {
                return await SendAsync(slowness, act, ct);
            }
            if (link == BrokenLink.LosesResponses && writes)
            {
                _ = SendAsync(slowness, act, ct);
            }
            await Task.Delay(link == BrokenLink.Refuses ? TimeSpan.FromMilliseconds(100 << attempt) : AttemptTimeout, process.Clock, ct);
        }
        throw new ObjectStoreException("The simulated store cannot be reached.");
    }

    private Task<T> SendAsync<T>(int slowness, Func<T> act, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(ct);
        }
        ObjectFaults faults = bucket.Faults;
        TimeSpan there = bucket.Random.Duration(faults.Latency.First, faults.Latency.Last) * slowness;
        bool before = bucket.Random.Chance(faults.FailsBefore);
        bool after = bucket.Random.Chance(faults.FailsAfter);
        return WorldCall.RunAsync(process, there, Act, there / 4, ct: ct);

        T Act()
        {
            if (before)
            {
                throw new ObjectStoreException("503, says the simulated store.");
            }
            T result = act();
            return after ? throw new ObjectStoreException("503 after the act, says the simulated store.") : result;
        }
    }

    private static byte[] Gather(IReadOnlyList<ReadOnlyMemory<byte>> content)
    {
        byte[] bytes = new byte[content.Sum(p => p.Length)];
        int at = 0;
        foreach (ReadOnlyMemory<byte> piece in content)
        {
            piece.CopyTo(bytes.AsMemory(at));
            at += piece.Length;
        }
        return bytes;
    }
}
