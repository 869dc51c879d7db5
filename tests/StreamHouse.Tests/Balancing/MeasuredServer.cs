using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Balancing;

/// <summary>A unified server with the default times, whose intervals the test ends by hand. Partitions are hot above 1,000 bytes a second.</summary>
public abstract class MeasuredServer : IAsyncLifetime
{
    protected ManualTimeProvider Clock { get; } = new();

    private protected LogLines Log { get; } = new();

    private protected EngineRig Rig { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Rig = await EngineRig.StartAsync(EngineRig.Options with { Balance = new BalanceOptions { HotBytesPerSecond = 1000 } }, Clock, Log);
        await Rig.Broker.Engine.Balance.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Rig.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected async Task AppendAsync(TopicDescription topic, byte[] batch, int partition = 0) =>
        (await Rig.Append(topic, batch, partition)).Error.ShouldBe(BrokerErrorCode.None);

    /// <summary>Lets 30 s pass, and measures.</summary>
    protected async Task<LoadsInfo> EndIntervalAsync()
    {
        Clock.Advance(TimeSpan.FromSeconds(30));
        await Rig.Broker.Engine.Balance.Board.ReportAsync(Ct);
        return await Rig.Broker.Loads.DescribeAsync(Ct);
    }

    /// <summary>Appends a batch to partition 0 in each of some intervals.</summary>
    protected async Task<PartitionLoadInfo> LoadAsync(TopicDescription topic, byte[] batch, int intervals)
    {
        LoadsInfo? report = null;
        for (int i = 0; i < intervals; i++)
        {
            await AppendAsync(topic, batch);
            report = await EndIntervalAsync();
        }
        return report!.Partitions.ShouldHaveSingleItem();
    }
}
