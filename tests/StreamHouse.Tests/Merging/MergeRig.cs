using StreamHouse.Broker;
using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Merging;

/// <summary>Steps of the tests that merge objects.</summary>
internal static class MergeRig
{
    /// <summary>The engine merges only when the test calls <see cref="MergeAsync"/>. It reads all records from objects.</summary>
    public static BrokerOptions ByHand { get; } = EngineRig.Options with
    {
        Merging = new MergeOptions { Interval = TimeSpan.FromDays(1), ObjectsMin = 2, ObjectsMax = 500, MergedSlicesMax = 3 },
        Tail = EngineRig.Options.Tail with { RetainedBytesMax = 0, ProducersAlwaysStored = 0 },
    };

    public static Task<bool> MergeAsync(this EngineRig rig) => rig.Broker.Merger!.RunOnceAsync(CancellationToken.None);

    /// <summary>Appends records to each partition, one at a time. So each record gets a slice.</summary>
    public static async Task FillAsync(this EngineRig rig, TopicDescription topic, int records, string value = "v")
    {
        for (int i = 0; i < records; i++)
        {
            AppendResult[] results = await Task.WhenAll(Enumerable.Range(0, topic.Partitions).Select(p => rig.Append(topic, EngineRig.Batch([value]), p)));
            results.Where(r => r.Error != BrokerErrorCode.None).ShouldBeEmpty();
        }
    }

    public static Task<IReadOnlyList<SegmentRow>> RowsAsync(this EngineRig rig, TopicDescription topic, int partition = 0) =>
        rig.Store.ListSegmentsAsync(new(topic.Id, partition), 0, 10_000, CancellationToken.None);

    /// <summary>The end offsets of the first partition's slices.</summary>
    public static async Task<long[]> EndsAsync(this EngineRig rig, TopicDescription topic) => [.. (await rig.RowsAsync(topic)).Select(r => r.EndOffset)];

    /// <summary>Runs SQL statements in one transaction.</summary>
    public static Task<int> ExecuteAsync(this EngineRig rig, params string[] statements) =>
        ((SqlMetadataStore)rig.Store).Executor.WriteAsync(session => statements.Sum(sql => session.Execute(sql)), CancellationToken.None);

    /// <summary>Deletes the replaced objects without the collector's delay.</summary>
    public static async Task CollectAsync(this EngineRig rig)
    {
        foreach (PendingObject replaced in await rig.Store.ListPendingDeletesAsync(-TimeSpan.FromHours(1), 10_000, CancellationToken.None))
        {
            await rig.Stored.DeleteAsync(replaced.Key, CancellationToken.None);
        }
    }
}
