using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Leftovers;

/// <summary>Lets hours and days pass cheaply.</summary>
internal static class Calendar
{
    // Memory counts as idle after several calls.
    private const int IdleRounds = 16;

    /// <summary>Leaps ahead, so that each periodic task of the servers runs once. Then it does the periodic work of their hosts.</summary>
    /// <param name="awake">How long the servers work after the leap.</param>
    public static async Task TurnAsync(SimKernel kernel, IEnumerable<SimNode> nodes, TimeSpan leap, TimeSpan awake)
    {
        kernel.Leap(leap);
        await kernel.DelayAsync(awake * 0.8);
        foreach (SimNode node in nodes)
        {
            if (node.Broker is { } broker)
            {
                node.Process.Start(() => TendAsync(broker));
            }
        }
        await kernel.DelayAsync(awake * 0.2);
    }

    private static async Task TendAsync(LocalBroker broker)
    {
        for (int round = 0; round < IdleRounds; round++)
        {
            broker.FreeIdleMemory();
        }
        broker.Monitor.SampleActivity();
        try
        {
            await broker.Monitor.MeasureLagAsync(default);
            await broker.Monitor.ReportUsageAsync(default);
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            // The next turn tries again.
        }
    }
}
