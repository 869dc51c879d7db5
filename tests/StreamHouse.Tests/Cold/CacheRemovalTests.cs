namespace StreamHouse.Tests.Cold;

public sealed class CacheRemovalTests
{
    [Fact]
    public async Task Damaged_bytes_are_not_cached_if_a_reader_reports_them_before_they_are_written()
    {
        await using CacheRig rig = new();
        await rig.StartAsync();
        using ManualResetEventSlim disk = new();
        rig.AfterWrite = () => disk.Wait(Eventually.Limit);
        string key = rig.AddSegment();
        rig.Bucket[key][7] ^= 1;
        await rig.HitsAsync(key, flushes: false);
        rig.Bucket[key][7] ^= 1;

        rig.Store.ReportDamage(key);
        disk.Set();
        await rig.Cache.FlushAsync();

        (await rig.HitsAsync(key)).ShouldBeFalse();
    }

    [Fact]
    public async Task Failed_deletion_is_repeated()
    {
        await using CacheRig rig = new();
        await rig.StartAsync();
        await rig.HitsAsync(rig.AddSegment());
        rig.BeforeDelete = () => throw new IOException("The disk is read-only.");
        await rig.AdvanceAsync(TimeSpan.FromDays(2));
        rig.Files.Length.ShouldBe(1);

        rig.BeforeDelete = null;
        await rig.AdvanceAsync(TimeSpan.FromHours(1));

        rig.Files.ShouldBeEmpty();
    }
}
