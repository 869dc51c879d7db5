using System.Collections.Concurrent;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Remote;

/// <summary>
/// The partitions that other processes lead, for readers of this process. While readers wait, the leaders report new records. If a leader does not
/// respond, the marks come from the metadata.
/// </summary>
/// <param name="catalog">The topics.</param>
/// <param name="findLed">Finds a partition that this process leads.</param>
/// <param name="cluster">The leaders.</param>
/// <param name="barrier">Reads the marks from the metadata.</param>
/// <param name="manifest">Gets the new slices.</param>
/// <param name="segments">Loads the new slices.</param>
/// <param name="peers">Asks the leaders.</param>
/// <param name="loops">Runs the loop.</param>
/// <param name="clock">The clock.</param>
internal sealed class FollowedPartitions(
    TopicCatalog catalog, Func<TopicPartition, IReadablePartition?> findLed, ClusterFollower cluster, ReadBarrier barrier, ManifestCache manifest,
    SegmentReader segments, IPeerCalls peers, BackgroundLoops loops, TimeProvider clock)
{
    /// <summary>How often in a row a pending request is replaced, because readers wait for further partitions of its leader.</summary>
    private const int ReplacementsMax = 4;

    /// <summary>How long a leader waits for new records, and how often the metadata is read if no leader responds.</summary>
    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long a partition is followed after the last wait of a reader. Consumers usually read again at once.</summary>
    private static readonly TimeSpan FollowedFor = TimeSpan.FromSeconds(5);

    /// <summary>How long a fetch waits for newer marks if it can return records without them.</summary>
    private static readonly TimeSpan RefreshWaitMax = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<TopicPartition, FollowedPartition> _partitions = new();
    private readonly ConcurrentDictionary<TopicPartition, FollowedPartition> _followed = new();
    private readonly ConcurrentDictionary<Guid, Question> _asked = new();
    private readonly AsyncSignal _wake = new(clock);
    private int _isFollowing;
    private long _refreshTimedOutAt;

    /// <summary>Reads the quorum partitions.</summary>
    public required RemoteTails Tails { get; init; }

    /// <summary>Finds a partition. Null if there is no such partition.</summary>
    public FollowedPartition? Find(TopicPartition partition)
    {
        if (!catalog.Contains(partition))
        {
            _partitions.TryRemove(partition, out _);
            return null;
        }
        return _partitions.TryGetValue(partition, out FollowedPartition? known) ? known : _partitions.GetOrAdd(partition, Create);
    }

    /// <summary>Finds a partition, whether this process leads it or not. Null if there is no such partition.</summary>
    public IReadablePartition? FindReadable(TopicPartition partition)
    {
        IReadablePartition? led = findLed(partition);
        if (led is not null && IsCurrent(led))
        {
            return led;
        }
        if (led is not null)
        {
            TakeOver(led);
        }
        return Find(partition);
    }

    /// <summary>Takes over the marks of a partition that this process has led until now. Otherwise its readers would see older ones.</summary>
    public void TakeOver(IReadablePartition led)
    {
        if (Find(led.Partition) is { HasRemoteTail: true } replicated)
        {
            replicated.Outdate();
            return;
        }
        PartitionStatus last = led.Describe();
        Find(led.Partition)?.Advance(
            last.LeaderEpoch, last.LogStartOffset, last.HighWatermark, (last.FirstOpenOffset, last.AbortedEndOffset), isFresh: false);
    }

    /// <summary>Forgets deleted topics and processes that have ended.</summary>
    public void DropUnused()
    {
        foreach (TopicPartition partition in _partitions.Keys)
        {
            Find(partition);
        }
        peers.Forget(process => cluster.View.Find(process) is null);
    }

    /// <summary>Reads the marks of the followed partitions of a fetch, unless they are fresh.</summary>
    public async ValueTask RefreshAsync(FetchRequest request, CancellationToken ct)
    {
        // A client that reads without waiting expects the records that it has just produced.
        TimeSpan ageMax = request.WaitMax == TimeSpan.Zero && !request.IsPolled ? TimeSpan.Zero : FollowedPartition.AgeMax;
        List<TopicPartition>? old = null;
        bool hasRecords = false;
        for (int i = 0; i < request.Partitions.Count; i++)
        {
            FetchPartition wanted = request.Partitions[i];
            if (FindReadable(wanted.Partition) is FollowedPartition { HasRemoteTail: false } partition)
            {
                hasRecords |= wanted.Offset < partition.Marks.HighWatermark;
                if (partition.MustRefresh(wanted.Offset, ageMax))
                {
                    (old ??= []).Add(partition.Partition);
                }
            }
        }
        if (old is not null)
        {
            await (hasRecords ? TryReadBrieflyAsync(old, ct) : TryReadAsync(old, ct));
        }

        // A client may seek to an offset that is acknowledged but not committed yet.
        OffsetPatience? patience = null;
        for (int i = 0; i < request.Partitions.Count; i++)
        {
            if (FindReadable(request.Partitions[i].Partition) is FollowedPartition { HasRemoteTail: false } partition
                && request.Partitions[i].Offset > partition.Marks.End)
            {
                await AskForAnsweredAsync(partition, patience ??= new OffsetPatience());
            }
        }
    }

    /// <summary>
    /// Asks the leader for the end of the records that it has acknowledged before their commit, as with <see cref="Acks.Leader"/>. The metadata does
    /// not know them. Read the metadata first, because it names the current leader's epoch.
    /// </summary>
    public async Task AskForAnsweredAsync(FollowedPartition partition, OffsetPatience patience)
    {
        await CurrentWork.MayBeLongAsync();
        if (patience.Left(clock) <= TimeSpan.Zero)
        {
            return;
        }
        if (cluster.View.LeaderOf(partition.Partition).Epoch < partition.Marks.Epoch)
        {
            await cluster.TryReadAsync();
        }
        if (cluster.View.LeaderOf(partition.Partition).Node is { } leader)
        {
            KnownEnd known = new(partition.Partition, partition.Marks.HighWatermark);
            await ApplyAsync([partition], await peers.AwaitNewsAsync(leader, [known], TimeSpan.Zero));
        }
    }

    // Pauses after a timeout. Otherwise every fetch of known records would wait while the metadata hangs.
    private async Task TryReadBrieflyAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        long timedOutAt = Volatile.Read(ref _refreshTimedOutAt);
        if (timedOutAt != 0 && clock.GetElapsedTime(timedOutAt) < FollowedPartition.AgeMax)
        {
            return;
        }
        using CancellationTokenSource limit = new(RefreshWaitMax, clock);
        using CancellationTokenSource either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        try
        {
            await TryReadAsync(partitions, either.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            Volatile.Write(ref _refreshTimedOutAt, clock.GetTimestamp());
        }
    }

    // False if another process may lead the partition now. Also false if readers have seen a commit in the metadata that the writer does not know
    // yet, because the response was lost.
    private bool IsCurrent(IReadablePartition led) => led.ReadRefusal is null
        && !(_partitions.TryGetValue(led.Partition, out FollowedPartition? known) && known.Marks.HighWatermark > led.Describe().HighWatermark);

    private async Task TryReadAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        try
        {
            foreach ((TopicPartition partition, Lease row) in await barrier.ReadAsync(partitions, ct))
            {
                if (!row.TopicDeleted)
                {
                    Find(partition)?.Confirm(row);
                }
            }
        }
        catch (BrokerException)
        {
            // Readers still get the known records while the metadata does not respond.
        }
    }

    private FollowedPartition Create(TopicPartition partition) => new(
        catalog.Find(partition.Topic)?.Name ?? "",
        cluster.View.FindLease(partition) ?? new Lease(partition, 0, 0, null, null, 0, 0, TopicDeleted: false),
        Follow,
        clock)
    {
        HasRemoteTail = catalog.Find(partition.Topic) is { } topic && DurabilityRules.Of(topic.Durability).IsReplicated,
    };

    private void Follow(FollowedPartition partition)
    {
        if (_followed.TryAdd(partition.Partition, partition))
        {
            _wake.Set();
        }
        if (Interlocked.Exchange(ref _isFollowing, 1) == 0)
        {
            _ = loops.RunAsync(BackgroundLoop.PartitionNews, _ => FollowAsync(), CancellationToken.None);
        }
    }

    private async Task FollowAsync()
    {
        while (true)
        {
            foreach ((TopicPartition partition, FollowedPartition followed) in _followed)
            {
                if (FindReadable(partition) != followed || followed.IsIdleFor(FollowedFor))
                {
                    // The partition is deleted, led by this process, or idle. Wake readers in each case, because one may have just begun to wait.
                    _followed.TryRemove(partition, out _);
                    followed.WakeReaders();
                }
            }
            if (_followed.IsEmpty)
            {
                Volatile.Write(ref _isFollowing, 0);
                if (_followed.IsEmpty || Interlocked.Exchange(ref _isFollowing, 1) == 1)
                {
                    return;
                }
            }
            foreach (IGrouping<ClusterNode?, FollowedPartition> led in _followed.Values.GroupBy(p => cluster.View.LeaderOf(p.Partition).Node))
            {
                // Readers of a quorum partition expect a record within milliseconds, so they do not wait for a pending request to end.
                Guid id = led.Key?.Incarnation ?? Guid.Empty;
                if (!_asked.TryGetValue(id, out Question? pending)
                    || (pending.Replacements < ReplacementsMax && led.Any(p => p.HasRemoteTail && !pending.Partitions.Contains(p))))
                {
                    _ = AskAsync(led.Key, _asked[id] = new Question([.. led], (pending?.Replacements + 1) ?? 0));
                }
            }
            await _wake.WaitAsync(AskInterval);
        }
    }

    // Asks a leader once, or the metadata if there is no leader. The loop asks again.
    private async Task AskAsync(ClusterNode? leader, Question question)
    {
        List<FollowedPartition> partitions = [.. question.Partitions];
        ClusterView view = cluster.View;
        bool mayAskAtOnce = false;
        try
        {
            IReadOnlyList<PartitionNews>? news = leader is null ? null : await peers.AwaitNewsAsync(
                leader, [.. partitions.Select(p => new KnownEnd(p.Partition, p.Marks.HighWatermark))], AskInterval);
            if (news is null)
            {
                partitions.FindAll(static p => p.HasRemoteTail).ForEach(p => p.NoteSilence(view.LeaderOf(p.Partition).Epoch));
            }
            mayAskAtOnce = await ApplyAsync(partitions, news);
        }
        finally
        {
            if (!mayAskAtOnce)
            {
                await Task.Delay(AskInterval, clock);
            }
            _asked.TryRemove(KeyValuePair.Create(leader?.Incarnation ?? Guid.Empty, question));
            _wake.Set();
        }
    }

    // A fetch loads its partitions one after another. With a slow bucket, its reader would fall behind the producers.
    private void LoadAhead(IReadOnlyList<SegmentRow> slices)
    {
        foreach (SegmentRow slice in slices)
        {
            segments.TryReadAhead(slice);
        }
    }

    // Returns whether the leader can be asked again at once.
    private async Task<bool> ApplyAsync(List<FollowedPartition> asked, IReadOnlyList<PartitionNews>? news)
    {
        if (news is null)
        {
            await ReadWithoutLeaderAsync(asked);
            return false;
        }
        List<FollowedPartition> moved = [];
        bool isBehind = false;
        foreach ((PartitionStatus now, IReadOnlyList<SegmentRow> slices) in news)
        {
            if (Find(now.Partition) is not { } partition)
            {
                continue;
            }
            if (!now.Online || (partition.HasRemoteTail && !partition.TryAdopt(now)))
            {
                moved.Add(partition);
            }
            else if (!partition.HasRemoteTail)
            {
                // A leader's marks lag until it gets the response to its commit. Pause, because it would return the same marks at once.
                isBehind |= partition.Marks.HighWatermark > now.HighWatermark;
                manifest.Add(now.Partition, slices);
                if (_followed.ContainsKey(now.Partition))
                {
                    LoadAhead(slices);
                }
                partition.Advance(now);
            }
        }
        foreach (FollowedPartition partition in moved.Count == 0 ? asked : asked.Except(moved.Where(static p => p.HasRemoteTail)))
        {
            partition.ConfirmEnd();
        }
        await ReadWithoutLeaderAsync(moved);
        return moved.Count == 0 && !isBehind;
    }

    // The metadata has the marks of an object partition. For a quorum partition, it only names the next leader.
    private async Task ReadWithoutLeaderAsync(List<FollowedPartition> partitions)
    {
        List<TopicPartition> stored = [.. partitions.Where(static p => !p.HasRemoteTail).Select(static p => p.Partition)];
        if (stored.Count > 0)
        {
            await TryReadAsync(stored, CancellationToken.None);
        }
        if (stored.Count < partitions.Count)
        {
            using CancellationTokenSource limit = new(AskInterval, clock);
            await cluster.TryReadAsync().EndsAsync(limit.Token);
            _wake.Set();
        }
    }

    /// <summary>A pending request for news.</summary>
    private sealed record Question(HashSet<FollowedPartition> Partitions, int Replacements);
}
