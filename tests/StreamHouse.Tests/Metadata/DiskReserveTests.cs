using StreamHouse.Storage.Files;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Tests.Metadata;

public sealed class DiskReserveTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-reserve-").FullName;

    private string Path => System.IO.Path.Combine(_folder, "metadata.db-reserve");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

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
