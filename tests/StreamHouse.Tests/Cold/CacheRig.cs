using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Services.Metrics;
using StreamHouse.Storage.Caching;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cold;

/// <summary>A disk cache in a real folder, over objects in memory. Tests move its clock, and can break its disk.</summary>
internal sealed class CacheRig : IAsyncDisposable
{
    public const int BlockBytes = 100_000;

    private readonly string _root = Directory.CreateTempSubdirectory("streamhouse-cache-").FullName;
    private BrokerMetrics? _metrics;
    private MetricsCollector? _collector;

    public CacheRig() => Options = new() { Folder = Path.Combine(_root, "cache") };

    /// <summary>The settings of the next start.</summary>
    public DiskCacheOptions Options { get; set; }

    public ManualTimeProvider Clock { get; } = new();

    public HookedObjectStore Bucket { get; } = new();

    public LogLines Log { get; } = new();

    public DiskCache Cache { get; private set; } = null!;

    public IObjectStore Store { get; private set; } = null!;

    /// <summary>Runs before each read of a file.</summary>
    public Action? BeforeRead { get; set; }

    /// <summary>Runs after each write of a file.</summary>
    public Action? AfterWrite { get; set; }

    /// <summary>Runs before a file is deleted.</summary>
    public Action? BeforeDelete { get; set; }

    public string[] Files => Directory.GetFiles(Options.Folder, "*.block", SearchOption.AllDirectories);

    public async Task StartAsync()
    {
        await StopAsync();
        _metrics = new BrokerMetrics();
        _collector = new MetricsCollector(_metrics);
        Cache = new DiskCache(new Disk(new BlockFolder(Options.Folder, default), this), Options, _metrics.Meter, Clock, Log);
        Store = Cache.Wrap(Bucket);
        await Cache.FlushAsync();
    }

    /// <summary>Stores a segment with random bytes, and returns its key.</summary>
    public string AddSegment(int blocks = 1)
    {
        string key = SegmentKeys.Shared(Guid.Empty, Guid.NewGuid());
        byte[] bytes = new byte[blocks * BlockBytes];
        new Random(Bucket.Keys.Count()).NextBytes(bytes);
        Bucket[key] = bytes;
        return key;
    }

    /// <summary>Reads a block, and checks its bytes. Returns whether the bucket was spared.</summary>
    public async Task<bool> HitsAsync(string key, int block = 0, bool flushes = true)
    {
        int before = Bucket.Reads;
        byte[] read = new byte[BlockBytes];
        (await Store.ReadAsync(key, block * BlockBytes, read, CancellationToken.None)).ShouldBe(BlockBytes);
        read.AsSpan().SequenceEqual(Bucket[key].AsSpan(block * BlockBytes, BlockBytes)).ShouldBeTrue("the bytes are the object's");
        await (flushes ? Cache.FlushAsync() : Task.CompletedTask);
        return Bucket.Reads == before;
    }

    public Task AdvanceAsync(TimeSpan time)
    {
        Clock.Advance(time);
        return Cache.FlushAsync();
    }

    public double Metric(string name) => _collector!.Collect().Single(f => f.Name == $"streamhouse_disk_cache_{name}").Series.Sum(s => s.ReadValue());

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_root, recursive: true);
    }

    private async Task StopAsync()
    {
        await (Cache?.DisposeAsync() ?? ValueTask.CompletedTask);
        _collector?.Dispose();
        _metrics?.Dispose();
    }

    private sealed class Disk(BlockFolder folder, CacheRig rig) : IBlockFiles
    {
        public IEnumerable<(BlockId Block, DateTimeOffset ReadAt)> Open() => folder.Open();

        public bool TryRead(BlockId block, Span<byte> header, Span<byte> content)
        {
            rig.BeforeRead?.Invoke();
            return folder.TryRead(block, header, content);
        }

        public void Write(BlockId block, ReadOnlySpan<byte> header, ReadOnlySpan<byte> content, DateTimeOffset now)
        {
            folder.Write(block, header, content, now);
            rig.AfterWrite?.Invoke();
        }

        public void Touch(BlockId block, DateTimeOffset now) => folder.Touch(block, now);

        public void Delete(BlockId block)
        {
            rig.BeforeDelete?.Invoke();
            folder.Delete(block);
        }

        public void Dispose() => folder.Dispose();
    }
}
