using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Kafka;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Objects;

/// <summary>Which objects stay in the page cache (ADR 11).</summary>
[Full]
public sealed class CachedWriteTests : IDisposable
{
    private const int MiB = 1 << 20;

    private readonly string _folder = Directory.CreateDirectory(Path.Join(AppContext.BaseDirectory, $"pages-{Guid.NewGuid():N}")).FullName;

    public CachedWriteTests() =>
        Assert.SkipWhen(PageCache.TryCreate(_folder) is null || new DriveInfo(_folder).DriveType == DriveType.Ram, "This folder has no page cache to pin.");

    [Theory]
    [InlineData(MiB, false)]
    [InlineData(MiB + 1, true)]
    public async Task New_object_can_be_pinned_if_it_takes_several_writes(int bytes, bool isPinned)
    {
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _folder }) { CachesWrites = true };

        await store.PutAsync("a", [new byte[bytes]], Ct);

        using PinnedRange? range = store.TryPin("a", 0, 256 << 10);
        (range is not null).ShouldBe(isPinned);
    }

    [Fact]
    public void Objects_that_pass_the_page_cache_evict_no_others()
    {
        DiskTurns turns = new(TimeProvider.System);
        FolderWriter writer = new(Platform.Native.Files(), _folder, MiB, turns);
        CachedFiles cached = new(4 * MiB);
        writer.Prepare();
        writer.Put("a", [new byte[2 * MiB]], null, cached, Ct);
        IsCached("a").ShouldBeTrue();

        turns.AreUploadsAwaited = () => true;
        writer.Put("b", [new byte[2 * MiB]], null, cached, Ct);
        writer.Put("c", [new byte[2 * MiB]], null, cached, Ct);

        (IsCached("a"), IsCached("b"), IsCached("c")).ShouldBe((true, false, false));
    }

    [Fact]
    public async Task Merged_objects_pass_the_page_cache()
    {
        TestSite site = TestSite.WithoutRetention.In(_folder)
            .With("Objects:WriteChunkBytes=65536", "Merging:Interval=1s", "Merging:ObjectsMin=4");
        await using EmbeddedServer server = await site.StartEmbeddedAsync();
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Endpoints.Grpc] });
        await client.Admin.CreateTopicAsync(new("t") { Partitions = 1, Durability = RecordDurability.Object });
        using RawClient kafka = await RawClient.ConnectAsync(System.Net.IPEndPoint.Parse(server.Kafka));
        byte[] batch = EngineRig.Batch([new string('v', 30_000)], timestamp: TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        for (int i = 0; i < 4; i++)
        {
            (await kafka.ProduceAsync("t", batch)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        }
        FileInfo? merged = null;

        await Eventually.TrueAsync(() =>
        {
            merged = new DirectoryInfo(_folder).GetFiles("*.seg", SearchOption.AllDirectories)
                .FirstOrDefault(file => file.FullName.Contains("/merged/", StringComparison.Ordinal) && file.Length > 65536);
            return merged is not null;
        });

        PinnedObjects.AreCached(merged!.FullName, 0, (int)merged.Length).ShouldBeFalse($"All {merged.Length} bytes of {merged.Name} are cached.");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private bool IsCached(string key) => PinnedObjects.AreCached(Path.Join(_folder, key), 0, MiB);
}
