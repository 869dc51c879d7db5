using StreamHouse.Broker;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>
/// A quiet topic shares its objects with topics that expire, are trimmed and are deleted. The maintainer sweeps often, beside all faults. In the end
/// no object may have a dead slice, or a batch below its log start.
/// </summary>
internal sealed class DeadBytes : Scenario
{
    private static readonly BrokerOptions Options = EngineOptions.Small with
    {
        Merging = EngineOptions.Small.Merging with { Interval = TimeSpan.FromSeconds(3) },
        Lifecycle = EngineOptions.Small.Lifecycle with { EraseWithin = TimeSpan.FromSeconds(20) },
    };

    public override string Name => "dead bytes";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        bool isAlone = run.Random.Chance(0.6);
        SimNode? alone = isAlone ? await SingleNode.StartAsync(run, Options) : null;
        await (isAlone ? Task.CompletedTask : SharedCluster.StartAsync(run, nodes: 2, options: Options));
        Durability durability = isAlone ? Durability.Local : Durability.Object;
        await AddTopicAsync(run, "busy", durability, EngineOptions.Topic.With("retention.bytes", "10000"), pauseMax: 2);
        await AddTopicAsync(run, "quiet", durability, EngineOptions.Topic, pauseMax: 40);
        run.Add(new OperatorActor(run, "operator", isAlone));
        TimeSpan length = TimeSpan.FromSeconds(run.Random.Between(120, 400));
        if (alone is null)
        {
            run.Add(new FencerActor(run.World, "fencer"));
            await run.WorkAsync(FaultPlan.Draw(run.Random.Fork(), 2, length), length);
            await SharedCluster.FinishAsync(run);
        }
        else
        {
            await SingleNode.WorkAndAuditAsync(run, alone, length);
        }
        await run.UntilAsync(() => FindDeadBytes(run) is null, "the erasure of deleted records", () => Task.FromResult($" {FindDeadBytes(run)}"));
    }

    private static async Task AddTopicAsync(SimRun run, string name, Durability durability, TopicConfig config, int pauseMax)
    {
        TopicDescription topic = await run.World.Nodes[0].Broker!.TopicAdmin.CreateAsync(name, 2, durability, config, CancellationToken.None);
        run.Model.Topics.Add(new TopicModel(topic));
        for (int p = 0; p < topic.Partitions; p++)
        {
            TopicPartition partition = new(topic.Id, p);
            run.Model[partition].MayExpire = config != EngineOptions.Topic;
            ProducerPlan plan = new() { Pause = (TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(pauseMax)) };
            run.Add(new ProducerActor(run.World, run.Model, $"{name}.{p}.p", partition, plan));
            run.Add(new ReaderActor(run.World, run.Model, $"{name}.{p}.r", partition));
        }
    }

    // The simulated store completes at once.
    private static string? FindDeadBytes(SimRun run)
    {
        Dictionary<TopicPartition, long> starts = run.World.Database.Store.ListLeasesAsync(CancellationToken.None).Result
            .Where(lease => !lease.TopicDeleted).ToDictionary(lease => lease.Partition, lease => lease.LogStartOffset);
        IEnumerable<SegmentRow> all = starts.Keys.SelectMany(p => run.World.Database.Store.ListSegmentsAsync(p, 0, 100_000, CancellationToken.None).Result);
        foreach (IGrouping<string, SegmentRow> rows in all.GroupBy(row => row.Key))
        {
            byte[] stored = run.World.Bucket.Objects[rows.Key].Bytes;
            SegmentFooter footer = SegmentFooter.Parse(stored.AsSpan(stored.Length - SegmentLayout.FooterBytes), stored.Length);
            if (SegmentTable.Parse(stored.AsSpan((int)footer.TablePosition, footer.TableLength), footer.TablePosition).Slices.Count > rows.Count()
                || rows.Any(row => HasDeletedBatch(stored.AsSpan((int)row.Position, (int)row.Length), starts[row.Partition])))
            {
                return $"{rows.Key} has deleted records.";
            }
        }
        return null;
    }

    private static bool HasDeletedBatch(ReadOnlySpan<byte> batches, long logStart)
    {
        for (RecordBatchWalker walker = new(batches); walker.Read();)
        {
            if (walker.Current.RecordCount > 0)
            {
                return walker.Current.NextOffset <= logStart;
            }
        }
        return false;
    }
}
