using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>Writes one checkpoint. The order of its steps is explained in docs/internals/checkpoints.md.</summary>
internal sealed class CheckpointWriter(CheckpointServices services, Guid hold)
{
    private static readonly TimeSpan TailWaitMax = TimeSpan.FromSeconds(10);

    private readonly IMetadataStore _metadata = services.Metadata;

    /// <summary>Returns how long the export has kept the database busy.</summary>
    public async Task<TimeSpan> RunAsync(CancellationToken ct)
    {
        if (!await services.MayChangeBucket(ct))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "After a failover of the database, servers store no checkpoint for two minutes.");
        }

        // Without the hold, the collector could delete an object that a merge releases during the export.
        long number = await _metadata.BeginCheckpointAsync(hold, ct);
        using ITableExport export = services.Exports.Begin(hold);

        // With later offsets, a restored pipeline would skip input whose output is still in a tail.
        List<TopicPartition> incomplete = await export.ReadOffsetsEarlyAsync(ct) ? await UploadTailsAsync(ct) : [];
        long began = services.Clock.GetTimestamp();
        TableSnapshot snapshot = await export.TakeSnapshotAsync(ct);
        TimeSpan duration = services.Clock.GetElapsedTime(began);

        // If the store's clock is behind, the checkpoint would soon look expired.
        var takenAt = DateTimeOffset.FromUnixTimeMilliseconds(services.Clock.Bound(snapshot.TakenAt + duration).Later.ToUnixTimeMilliseconds());
        takenAt = takenAt > snapshot.TakenAt + duration ? takenAt : snapshot.TakenAt;
        string name = new CheckpointName(number, takenAt, hold.ToString("N")[..8]).ToString();
        Invariant.Check(CheckpointName.TryParse(name)?.Number == number, "A listing can read the name of each checkpoint.", services.Latch);
        CheckpointIndex index = new(
            services.ClusterId, name, snapshot.Contents, await StorePartsAsync(name, export, ct),
            incomplete.GroupBy(p => p.Topic.Value, p => p.Partition).ToDictionary(topic => topic.Key, topic => topic.Order().ToArray()));
        Invariant.Check(index.Parts.Count > 0, "An index is stored after its parts.", services.Latch);
        await services.Ports.Objects.EnsureAsync(services.Files.IndexKey(name), index.Encode(), services.Clock, ct);
        Client.CheckpointInfo entry = new(name, takenAt, snapshot.Contents.Rows, index.Parts.Sum(part => (long)part.Bytes));
        return await _metadata.CompleteCheckpointAsync(hold, entry, snapshot.Marks, snapshot.Version, ct) ? duration : throw Expired();
    }

    private static BrokerException Expired() => new(BrokerErrorCode.TimedOut, "The hold of the checkpoint ended before it was stored.");

    private async Task<List<TopicPartition>> UploadTailsAsync(CancellationToken ct) =>
        await services.Tails.UploadAsync(await _metadata.ListLeasesAsync(ct), TailWaitMax, ct);

    private async Task<List<CheckpointPart>> StorePartsAsync(string name, ITableExport export, CancellationToken ct)
    {
        List<CheckpointPart> parts = [];
        foreach (byte[] part in export.ReadParts())
        {
            await services.Ports.Objects.EnsureAsync(services.Files.PartKey(name, parts.Count), part, services.Clock, ct);
            parts.Add(await _metadata.RenewHoldAsync(hold, ct) ? CheckpointPart.Of(part) : throw Expired());
        }
        return parts;
    }
}
