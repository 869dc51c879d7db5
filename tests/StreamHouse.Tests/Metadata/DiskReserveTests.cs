extern alias storage;

using System.IO.Compression;
using storage::StreamHouse.Storage.Files.Systems;
using StreamHouse.Storage.Files;

namespace StreamHouse.Tests.Metadata;

public sealed class DiskReserveTests : FolderTest
{
    private string Path => System.IO.Path.Combine(Folder, "metadata.db-reserve");

    [Fact]
    public void A_deleted_reserve_has_nothing_to_give_and_is_filled_again()
    {
        DiskReserve reserve = new(DurableFiles.ForThisSystem(), Path);
        reserve.Refill();
        File.Delete(Path);

        reserve.TryShrink().ShouldBeFalse();
        reserve.Refill();

        new FileInfo(Path).Length.ShouldBe(DiskReserve.BytesMax);
    }

    [Fact]
    public void The_reserve_takes_up_space_where_files_are_compressed_and_a_restart_keeps_it()
    {
        File.WriteAllBytes(Path, new byte[DiskReserve.BytesMax / 2]);
        new DiskReserve(DurableFiles.ForThisSystem(), Path).Refill();
        byte[] first = File.ReadAllBytes(Path);

        new DiskReserve(DurableFiles.ForThisSystem(), Path).Refill();

        BrotliEncoder.TryCompress(first, new byte[first.Length * 9 / 10], out _, quality: 1, window: 24).ShouldBeFalse();
        File.ReadAllBytes(Path).AsSpan().SequenceEqual(first).ShouldBeTrue();
    }

    [Fact]
    public void Frequent_changes_leave_half_to_the_others()
    {
        DiskReserve reserve = new(DurableFiles.ForThisSystem(), Path);
        reserve.Refill();
        while (reserve.TryShrink(DiskReserve.BytesMax / 2))
        {
            // Take all that is allowed.
        }

        new FileInfo(Path).Length.ShouldBe(DiskReserve.BytesMax / 2);
        reserve.TryShrink().ShouldBeTrue();
    }
}
