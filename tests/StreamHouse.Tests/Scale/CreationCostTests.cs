using Microsoft.Data.Sqlite;
using SQLitePCL;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Groups;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Scale;

/// <summary>One more topic or queue costs the same among ten times as many, for its server and for one that follows the metadata.</summary>
public sealed class CreationCostTests
{
    private const int Few = 60;
    private const int Measured = 10;

    [Fact]
    public void Topics() => Compare(static (rig, number) => rig.CreateTopicAsync($"app.t{number}"));

    [Fact]
    public void Queues() => Compare(static async (rig, number) =>
    {
        await rig.Broker.Cluster.ChangeGroupSettingsAsync($"g{number}", new Dictionary<string, string?> { [QueueRules.StartName] = "earliest" }, Ct);
        await rig.Broker.Queues.CreateAsync($"g{number}", rig.Broker.Topics.Find("t")!.Id, Ct);
    });

    private static void Compare(Func<EngineRig, int, Task> create) => OneThread.Simulate(async () =>
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        await rig.CreateTopicAsync();
        (long steps, int created, ClusterView view) = (0, 0, ClusterView.Unknown);
        await ((SqlMetadataStore)rig.Store).Executor.WriteAsync(CountSteps, Ct);

        (long Steps, long Bytes) few = await MeasureAsync(Few), many = await MeasureAsync(10 * Few);

        many.Steps.ShouldBeInRange(1, few.Steps * 11 / 10, "instructions of SQLite");
        many.Bytes.ShouldBeLessThan(few.Bytes * 11 / 10, "allocated bytes");

        // The cheapest of several counts, because collections grow in steps.
        async Task<(long, long)> MeasureAsync(int count)
        {
            List<(long Steps, long Bytes)> costs = [];
            while (created < count)
            {
                (long stepsBefore, long bytesBefore) = (steps, GC.GetAllocatedBytesForCurrentThread());
                await create(rig, created++);
                ClusterChanges changes = await rig.Store.ReadChangesAsync(view.Version, Ct);
                view = view.Apply(changes);
                costs.Add((steps - stepsBefore, GC.GetAllocatedBytesForCurrentThread() - bytesBefore));
            }
            return (costs[^Measured..].Min(cost => cost.Steps), costs[^Measured..].Min(cost => cost.Bytes));
        }

        bool CountSteps(SqlSession session)
        {
            raw.sqlite3_progress_handler(((SqliteConnection)session.Connection).Handle, 1, _ => Continue(), null);
            return true;
        }

        int Continue()
        {
            steps++;
            return 0;
        }
    });
}
