using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Requests;
using StreamHouse.Broker.Uploads;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>
/// Gives each led partition of a mirror its <see cref="Copier"/>, and moves its log start. The keeper calls it. Any thread may read it.
/// </summary>
internal sealed class Copiers(LinkServices services, Uploaders uploads)
{
    private readonly LogStarts _logStarts = new(services.Metadata);
    private readonly SourceReaders _readers = new(services);
    private readonly Dictionary<PartitionWriter, Copier> _byWriter = [];
    private volatile Copier[] _all = [];
    private Task _trimming = Task.CompletedTask;
    private long _trimmedAt = services.Clock.GetTimestamp();

    public LinkReaders<Copier> Readers { get; } = new(HistoryCheck.RunAsync, services);

    public IReadOnlyList<Copier> All => _all;

    /// <summary>The number of links whose groups it remembers.</summary>
    public int Readings => _readers.Count;

    /// <param name="writers">The writers that were copying before the book was read, in order.</param>
    /// <param name="ct">Ends all copying.</param>
    public async Task FollowAsync(List<PartitionWriter> writers, CancellationToken ct)
    {
        foreach (PartitionWriter gone in _byWriter.Keys.Except(writers).ToList())
        {
            _byWriter.Remove(gone, out Copier? copier);
            copier!.End();
        }
        List<Copier> added = await CreateAsync(writers.FindAll(w => !_byWriter.ContainsKey(w)), ct);
        added.ForEach(copier => Invariant.Check(_byWriter.TryAdd(copier.Writer, copier), "A partition has one copier.", services.Loops.Latch));
        _all = [.. writers.Select(_byWriter.GetValueOrDefault).OfType<Copier>()];
        foreach (IGrouping<TopicId, Copier> topic in _all.GroupBy(c => c.Writer.Partition.Topic))
        {
            Configure(topic.Key, [.. topic]);
        }
        added.ForEach(copier => Readers.Add(copier, ct));
        Readers.Wake();
        _readers.KeepOnly(_all);

        // A mirror that has just begun above offset 0 does not wait for the interval.
        bool isDue = services.Clock.GetElapsedTime(_trimmedAt) >= services.Options.SyncInterval;
        Copier[] late = Array.FindAll(_all, c => c.Writer.Describe().LogStartOffset is var start && start < c.WantedStart && (isDue || start == 0));
        if (_trimming.IsCompleted && late.Length > 0)
        {
            (_trimmedAt, _trimming) = (services.Clock.GetTimestamp(), services.Start(stop => TrimAsync(late, stop), ct));
        }
    }

    private async Task<List<Copier>> CreateAsync(List<PartitionWriter> writers, CancellationToken ct)
    {
        List<Copier> created = [];
        foreach (IGrouping<TopicId, PartitionWriter> topic in writers.GroupBy(w => w.Partition.Topic))
        {
            if (services.Book.FindMirror(topic.Key) is not { } mirror)
            {
                continue;
            }
            LinkProgress stored = await services.Metadata.ReadLinkProgressAsync(topic.Key, ct);
            ILookup<TopicPartition, SourceEpoch> epochs = stored.Epochs.ToLookup(e => e.Partition);
            ILookup<TopicPartition, LinkReport> reports = stored.Reports.ToLookup(r => r.Lease.Partition);
            SourceCleanup cleanup = new(mirror, services);
            foreach (PartitionWriter writer in topic)
            {
                LinkReport? last = reports[writer.Partition].FirstOrDefault();
                bool stays = last?.State is MirroringState.Behind or MirroringState.Diverged;
                LinkReport first = new(
                    new HeldLease(writer.Partition, writer.Epoch), mirror.Link, stays ? last!.State : MirroringState.Starting,
                    writer.Describe().LogEndOffset, last?.SourceOffset ?? -1, last?.CompleteAt ?? mirror.Since, default, stays ? last!.Problem : null);
                created.Add(new Copier(writer, mirror, first, [.. epochs[writer.Partition]], cleanup, _readers, services));
            }
        }
        return created;
    }

    // Each server takes the share of the limit that its partitions have of the topic.
    private void Configure(TopicId id, List<Copier> copiers)
    {
        if (services.Book.FindMirror(id) is not { } mirror || services.Catalog.Find(id) is not { } topic)
        {
            return;
        }
        double share = (double)mirror.BytesPerSecond * copiers.Count / topic.Partitions;
        ByteRate? rate = share == 0 ? null
            : copiers.Select(c => c.Rate).FirstOrDefault(r => r?.BytesPerSecond == share) ?? new ByteRate(share, copiers.Count, services.Clock);
        copiers.ForEach(copier => copier.Configure(mirror, rate));
    }

    private async Task TrimAsync(Copier[] copiers, CancellationToken ct)
    {
        foreach (Copier copier in copiers.Where(c => c.IsWanted))
        {
            try
            {
                PartitionStatus log = copier.Writer.Describe();
                await _logStarts.AdvanceAsync(copier.Writer, uploads.Of(copier.Writer), Math.Min(copier.WantedStart, log.HighWatermark), ct);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.Fenced || copier.IsEnded)
            {
                // The next leader does it.
            }
        }
    }
}
