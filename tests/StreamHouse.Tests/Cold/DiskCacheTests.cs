using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Caching;

namespace StreamHouse.Tests.Cold;

/// <summary>Every read also checks its bytes.</summary>
public sealed class DiskCacheTests : IAsyncLifetime
{
    private readonly CacheRig _rig = new();

    public async ValueTask InitializeAsync() => await _rig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_block_is_fetched_once_also_across_a_restart()
    {
        string key = _rig.AddSegment(blocks: 2);

        (await _rig.HitsAsync(key, 1)).ShouldBeFalse();
        (await _rig.HitsAsync(key, 1)).ShouldBeTrue();
        (_rig.Metric("hits_total"), _rig.Metric("misses_total"), _rig.Metric("size_bytes")).ShouldBe((1, 1, 102_400));
        await _rig.StartAsync();

        _rig.Store.IsCached(key, CacheRig.BlockBytes, CacheRig.BlockBytes).ShouldBeTrue();
        _rig.Store.IsCached(key, 0, CacheRig.BlockBytes).ShouldBeFalse();
        (await _rig.HitsAsync(key, 1)).ShouldBeTrue();
        (await _rig.HitsAsync(key, 0)).ShouldBeFalse();
    }

    [Fact]
    public async Task The_blocks_of_deleted_objects_leave_the_disk()
    {
        (string kept, string deleted) = (_rig.AddSegment(blocks: 1), _rig.AddSegment(blocks: 1));
        await _rig.HitsAsync(kept, 0);
        await _rig.HitsAsync(deleted, 0);
        SegmentKeys.TryParseObjectId(kept, out Guid known).ShouldBeTrue();

        await _rig.Cache.DropDeletedAsync((_, _) => Task.FromResult<IReadOnlySet<Guid>>(new HashSet<Guid> { known }), Ct);
        await _rig.Cache.FlushAsync();

        _rig.Files.ShouldHaveSingleItem().ShouldContain($"{known:N}");
    }

    [Fact]
    public async Task The_file_of_a_block_has_the_documented_name_and_bytes()
    {
        string key = SegmentKeys.Shared(Guid.Empty, new Guid("3fa85f64-5717-4562-b3fc-2c963f66afa6"));
        _rig.Bucket[key] = "some records"u8.ToArray();

        await _rig.Store.ReadAsync(key, 5, new byte[7], Ct);
        await _rig.Cache.FlushAsync();

        string file = _rig.Files.ShouldHaveSingleItem();
        file.ShouldBe(Path.Combine(_rig.Options.Folder, "blocks", "a6", "3fa85f6457174562b3fc2c963f66afa6-5-7.block"));
        Convert.ToHexString(File.ReadAllBytes(file))
            .ShouldBe("53484443" + "00010000" + "0000000000000005" + "00000007" + "AE1A548E" + "7265636F726473");
    }

    [Fact]
    public async Task Objects_whose_keys_get_new_content_and_short_objects_are_never_cached()
    {
        string[] keys = [SegmentKeys.Marker(Guid.Empty), SegmentKeys.Milestone(Guid.Empty, 1), SegmentKeys.CollectionPaused(Guid.Empty)];
        foreach (string key in keys)
        {
            _rig.Bucket[key] = new byte[CacheRig.BlockBytes];
            await _rig.HitsAsync(key);
            _rig.Bucket[key] = [.. Enumerable.Repeat((byte)1, CacheRig.BlockBytes)];
            (await _rig.HitsAsync(key)).ShouldBeFalse(key);
        }
        (await _rig.Store.ReadAsync(_rig.AddSegment(), 1, new byte[CacheRig.BlockBytes], Ct)).ShouldBe(CacheRig.BlockBytes - 1);
        await _rig.Cache.FlushAsync();

        _rig.Files.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("flipped bit")]
    [InlineData("other version")]
    [InlineData("torn")]
    [InlineData("other object")]
    [InlineData("folder emptied")]
    public async Task A_bad_block_is_fetched_and_cached_again(string damage)
    {
        await _rig.HitsAsync(_rig.AddSegment());
        string other = _rig.Files.Single();
        string key = _rig.AddSegment();
        await _rig.HitsAsync(key);
        string file = _rig.Files.Single(f => f != other);
        byte[] bytes = File.ReadAllBytes(damage == "other object" ? other : file);
        bytes[^1] ^= (byte)(damage == "flipped bit" ? 1 : 0);
        bytes[5] += (byte)(damage == "other version" ? 1 : 0);
        File.WriteAllBytes(file, damage == "torn" ? bytes[..4096] : bytes);
        if (damage == "folder emptied")
        {
            Directory.Delete(_rig.Options.Folder, recursive: true);
        }

        (await _rig.HitsAsync(key)).ShouldBeFalse();
        (await _rig.HitsAsync(key)).ShouldBeTrue();

        _rig.Metric("damaged_blocks_total").ShouldBe(1);
    }

    [Fact]
    public async Task Bytes_that_arrived_damaged_are_dropped_when_a_reader_reports_them()
    {
        (string key, string other) = (_rig.AddSegment(), _rig.AddSegment());
        _rig.Bucket[key][7] ^= 1;
        await _rig.HitsAsync(key);
        await _rig.HitsAsync(other);
        _rig.Bucket[key][7] ^= 1;

        _rig.Store.ReportDamage(key);

        (await _rig.HitsAsync(key)).ShouldBeFalse();
        (await _rig.HitsAsync(other)).ShouldBeTrue();
    }

    [Theory]
    [InlineData(3 * 102_400, 100)]
    [InlineData(1 << 30, 3)]
    public async Task The_least_recently_read_block_makes_room_also_for_a_lower_limit(long bytesMax, int blocksMax)
    {
        string key = _rig.AddSegment(blocks: 6);
        for (int block = 0; block < 5; block++)
        {
            await _rig.HitsAsync(key, block);
            await _rig.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
        _rig.Options = _rig.Options with { BytesMax = bytesMax, BlocksMax = blocksMax };
        await _rig.StartAsync();
        _rig.Files.Length.ShouldBe(3);

        (await _rig.HitsAsync(key, 2)).ShouldBeTrue();
        (await _rig.HitsAsync(key, 5)).ShouldBeFalse();

        _rig.Files.Length.ShouldBe(3);
        Enumerable.Range(0, 6).Where(b => _rig.Store.IsCached(key, b * CacheRig.BlockBytes, CacheRig.BlockBytes)).ShouldBe([2, 4, 5]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_block_leaves_after_a_day_without_reads_and_foreign_files_stay(bool restarts)
    {
        (string idle, string used) = (_rig.AddSegment(), _rig.AddSegment());
        await _rig.HitsAsync(idle);
        await _rig.HitsAsync(used);
        string foreign = Path.Combine(Path.GetDirectoryName(_rig.Files[0])!, "notes.txt");
        File.WriteAllText(foreign, "");
        await _rig.AdvanceAsync(TimeSpan.FromHours(23));
        (await _rig.HitsAsync(used)).ShouldBeTrue();
        await (restarts ? _rig.StartAsync() : Task.CompletedTask);
        _rig.Files.Length.ShouldBe(2);

        // Only the timer deletes the block.
        _rig.Clock.Advance(TimeSpan.FromHours(1));
        await Eventually.TrueAsync(() => _rig.Files.Length == 1);

        (await _rig.HitsAsync(used)).ShouldBeTrue();
        File.Exists(foreign).ShouldBeTrue();
    }

    [Fact]
    public async Task A_full_disk_pauses_the_writes_and_leaves_no_torn_file()
    {
        string key = _rig.AddSegment(blocks: 3);
        await _rig.HitsAsync(key, 0);
        _rig.AfterWrite = static () => throw new IOException("No space left on device.");

        (await _rig.HitsAsync(key, 1)).ShouldBeFalse();
        (await _rig.HitsAsync(key, 2)).ShouldBeFalse();
        (await _rig.HitsAsync(key, 0)).ShouldBeTrue();

        (_rig.Files.Length, _rig.Metric("failing"), _rig.Metric("skipped_blocks_total")).ShouldBe((1, 1, 2));
        _rig.Log.All.ShouldHaveSingleItem().ShouldContain("No space left on device.");
        _rig.AfterWrite = null;
        await _rig.AdvanceAsync(DiskPause.Duration);
        await _rig.HitsAsync(key, 1);
        (await _rig.HitsAsync(key, 1)).ShouldBeTrue();
        _rig.Metric("failing").ShouldBe(0);
    }

    [Fact]
    public async Task A_folder_that_cannot_be_created_is_tried_again()
    {
        string obstacle = _rig.Options.Folder + ".txt";
        File.WriteAllText(obstacle, "");
        _rig.Options = _rig.Options with { Folder = Path.Combine(obstacle, "cache") };
        await _rig.StartAsync();
        string key = _rig.AddSegment();

        await _rig.HitsAsync(key);
        (await _rig.HitsAsync(key)).ShouldBeFalse();
        _rig.Log.All.ShouldHaveSingleItem().ShouldStartWith($"Warning: Disk cache: cannot write to {_rig.Options.Folder}");

        File.Delete(obstacle);
        await _rig.AdvanceAsync(DiskPause.Duration);
        await _rig.HitsAsync(key);
        (await _rig.HitsAsync(key)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_second_server_leaves_the_folder_alone()
    {
        using BrokerMetrics metrics = new();
        await using DiskCache second = new(_rig.Options, default, metrics.Meter, _rig.Clock, _rig.Log);

        (await second.Wrap(_rig.Bucket).ReadAsync(_rig.AddSegment(), 0, new byte[10], Ct)).ShouldBe(10);
        await second.FlushAsync();

        _rig.Files.ShouldBeEmpty();
        _rig.Log.All.ShouldHaveSingleItem().ShouldContain("Another server uses the folder.");
    }

    [Fact]
    public async Task A_read_that_hangs_goes_to_the_bucket_and_pauses_the_reads()
    {
        string key = _rig.AddSegment();
        await _rig.HitsAsync(key);
        TaskCompletionSource freed = new();
        _rig.BeforeRead = () => freed.Task.Wait();
        try
        {
            Task<bool> read = _rig.HitsAsync(key);
            await _rig.AdvanceAsync(DiskCache.ReadMax);

            (await read).ShouldBeFalse();
            (await _rig.HitsAsync(key)).ShouldBeFalse();
        }
        finally
        {
            freed.SetResult();
        }
        await _rig.AdvanceAsync(DiskPause.Duration);
        (await _rig.HitsAsync(key)).ShouldBeTrue();
    }

    [Fact]
    public async Task Writes_that_hang_delay_no_read_and_hold_bounded_memory()
    {
        const int Blocks = 400;
        string key = _rig.AddSegment(Blocks);
        TaskCompletionSource freed = new();
        _rig.AfterWrite = () => freed.Task.Wait();
        try
        {
            for (int block = 0; block < Blocks; block++)
            {
                await _rig.HitsAsync(key, block, flushes: false);
            }
        }
        finally
        {
            freed.SetResult();
        }
        await _rig.Cache.FlushAsync();

        _rig.Files.Length.ShouldBe(BlockWriter.QueuedBytesMax / (128 << 10));
        _rig.Metric("skipped_blocks_total").ShouldBe(Blocks - _rig.Files.Length);
    }
}
