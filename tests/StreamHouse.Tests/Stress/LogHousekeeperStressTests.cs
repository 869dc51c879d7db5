using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;

namespace StreamHouse.Tests.Stress;

[Full]
public class LogHousekeeperStressTests
{
    private const int FileBytes = 1 << 20;

    [Fact]
    public void A_file_that_is_tiered_while_the_housekeeper_ends_is_recycled()
    {
        using BrokerMetrics metrics = new();
        using TwoThreads threads = new();
        NodeLogOptions options = new() { FileBytes = FileBytes };
        InstantDevice device = new();
        foreach (int i in TwoThreads.Rounds(seconds: 1.5))
        {
            LogFileInUse oldest = File(device, 1);
            oldest.Pins[7] = 1;
            LogSpace space = new([oldest, File(device, 2)]);
            space.Add(File(device, 3));
            LogFileStore store = new(device, options, new NodeLogIdentity(Guid.Empty, Guid.Empty), new NoRandom());
            LogHousekeeper keeper = new(device, options, space, store, TimeProvider.System, metrics, NullLogger.Instance);
            threads.Run(
                keeper.Wake,
                () =>
                {
                    if (space.MarkTiered(7, 1))
                    {
                        keeper.Wake();
                    }
                });
            space.TakeFree().ShouldBeNull($"round {i}: the housekeeper missed the wake-up");
        }
    }

    [Fact]
    public async Task The_housekeeper_closes_while_its_work_ends()
    {
        using BrokerMetrics metrics = new();
        using TwoThreads threads = new();
        NodeLogOptions options = new() { FileBytes = FileBytes };
        InstantDevice device = new();
        LogFileStore store = new(device, options, new NodeLogIdentity(Guid.Empty, Guid.Empty), new NoRandom());
        foreach (int _ in TwoThreads.Rounds(seconds: 0.5))
        {
            LogSpace space = new([File(device, 1), File(device, 2)]);
            LogHousekeeper keeper = new(device, options, space, store, TimeProvider.System, metrics, NullLogger.Instance);
            Task closing = Task.CompletedTask;
            threads.Run(keeper.Wake, () => closing = keeper.DisposeAsync().AsTask());
            await closing.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        }
    }

    private static LogFileInUse File(InstantDevice device, long sequence) => new(
        $"{sequence}", device, new LogFileHeader(Guid.Empty, Guid.Empty, sequence, (ulong)sequence, (sequence - 1) * FileBytes, 0, FileBytes), 8192);
}
