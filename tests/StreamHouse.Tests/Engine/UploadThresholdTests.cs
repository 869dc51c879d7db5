using StreamHouse.Broker.Uploads;
using StreamHouse.Tests.NodeLogs;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public sealed class UploadThresholdTests
{
    [Fact]
    public void Evenly_loaded_leaders_upload_at_different_sizes_and_never_later()
    {
        long[] sizes = [.. Enumerable.Range(0, 20).Select(FillUntilDue)];

        sizes.ShouldAllBe(size => size >= 750_000 && size <= 1_000_000);
        (sizes.Max() - sizes.Min()).ShouldBeGreaterThan(125_000);
    }

    private static long FillUntilDue(int seed)
    {
        UploadOptions options = new() { FlushBytes = 1_000_000, FlushInterval = TimeSpan.FromSeconds(30), FlushWhenIdle = false, InFlightMax = 2 };
        UploadQueue<int> queue = new(options, new PutTimes(TimeSpan.FromSeconds(1)), new ManualTimeProvider());
        queue.Vary(new LogRig.SeededRandom(new Random(seed)));
        bool wakesUploader = false;
        while (queue.UntilDue(inFlight: 0) != TimeSpan.Zero)
        {
            wakesUploader = queue.Add(0, 1000);
        }
        wakesUploader.ShouldBeTrue();
        return queue.Bytes;
    }
}
