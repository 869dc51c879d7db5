using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Caching;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Races.Workloads;

/// <summary>Threads read more blocks than a disk cache holds, and report damage. Each step opens it again, and ends within its limit.</summary>
internal static class DiskCacheWorkload
{
    private const int Segments = 40;
    private const int BlocksMax = 16;

    public static async Task RunAsync(string folder, Load load)
    {
        using FolderObjectStore objects = new(new FolderStoreOptions { Path = Path.Combine(folder, "objects") });
        await objects.CheckAsync(CancellationToken.None);
        string[] keys = [.. Enumerable.Range(0, Segments).Select(_ => SegmentKeys.Shared(Guid.Empty, Guid.NewGuid()))];
        await Task.WhenAll(keys.Select((key, i) => objects.PutAsync(key, [Values.Of(0, i)], CancellationToken.None)));
        DiskCacheOptions options = new() { Folder = Path.Combine(folder, "cache"), BlocksMax = BlocksMax };
        load.Add("open, read and close", async () =>
        {
            using BrokerMetrics metrics = new();
            await using (DiskCache cache = new(options, default, metrics.Meter, new PatientClock(), NullLogger.Instance))
            {
                await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => ReadAsync(cache.Wrap(objects), keys))));
            }
            Directory.GetFiles(options.Folder, "*.block", SearchOption.AllDirectories).Length.ShouldBeLessThanOrEqualTo(BlocksMax);
        });
        await load.RunAsync();
    }

    private static async Task ReadAsync(IObjectStore store, string[] keys)
    {
        for (int read = 0; read < 100; read++)
        {
            int segment = Random.Shared.Next(Random.Shared.Next(1, Segments));
            byte[] block = new byte[Values.Of(0, segment).Length];
            Values.Expect(await store.ReadAsync(keys[segment], 0, block, CancellationToken.None), block.Length, "the length of a block");
            Values.Check(block, 0, segment);
            if (read % 10 == 0)
            {
                store.ReportDamage(keys[segment]);
            }
        }
    }

    // Its timers never fire, so a stop waits for the writer also on a busy machine.
    private sealed class PatientClock : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
