using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>A topic of a source, with its settings and facts. These are null if the source lacks the API.</summary>
internal sealed record MirrorSource(string ClusterId, RemoteTopic Topic, IReadOnlyDictionary<string, string>? Settings)
{
    /// <summary>Whether the source is a StreamHouse that can seal a topic.</summary>
    public bool CanSeal => Settings?.ContainsKey(TopicConfig.SealedName) == true;

    public bool IsSealed => Settings?.GetValueOrDefault(TopicConfig.SealedName) == "true";

    /// <summary>Whether the topic is a mirror that is not promoted.</summary>
    public bool IsMirror => Settings?.ContainsKey(LinkFacts.MirrorOf) == true && !Settings.ContainsKey(LinkFacts.PromotedOffsets);

    /// <summary>Whether a <see cref="ServerStarts"/> or an epoch shows that the source or the local topic has come back from a copy.</summary>
    public bool IsFromCopy { get; init; }

    /// <summary>Whether only equal records prove a common history, so that one which the source has removed counts as lacking.</summary>
    public bool NeedsRecords { get; init; }

    /// <summary>See <see cref="StoredMirror.Generation"/>. 0 if the topic has never been a mirror.</summary>
    public long Generation => FactText.ReadNumber(Settings, LinkFacts.Generation) ?? 0;

    /// <summary>Whether the topic is or was a mirror of a topic here.</summary>
    public bool IsMirrorOf(TopicId topic) => Settings?.GetValueOrDefault(LinkFacts.MirrorOf) == topic.ToString();

    /// <summary>Refuses if the facts and the list of leaders come from servers that know different partitions.</summary>
    public void RequireAllPartitions()
    {
        if (FactText.ReadNumber(Settings, LinkFacts.Partitions) is { } known && known != Topic.Leaders.Count)
        {
            throw StaleServer();
        }
    }

    public BrokerException StaleServer() => new(BrokerErrorCode.TimedOut, $"A server of the source lacks the new partitions of '{Topic.Name}'. Retry.");

    /// <summary>Asks the leaders for the log start of each partition.</summary>
    public async Task<long[]> ReadStartsAsync(IRemoteLog remote, CancellationToken ct)
    {
        long[] starts = new long[Topic.Leaders.Count];
        foreach (IGrouping<int, int> led in Enumerable.Range(0, starts.Length).GroupBy(p => Topic.Leaders[p].Broker))
        {
            using IRemoteBroker broker = await ConnectAsync(remote, led.Key, ct);
            foreach ((int partition, RemoteOffset start) in led.Zip(
                await broker.FindOffsetsAsync([.. led.Select(p => At(p, 0))], isEarliest: true, ct)))
            {
                starts[partition] = start is { Problem: null, Offset: >= 0 } ? start.Offset
                    : throw new LinkException(start.Problem ?? "The source names no log start.");
            }
        }
        return starts;
    }

    /// <summary>Finds the partitions in which the source may have lost copied records.</summary>
    /// <param name="remote">The link.</param>
    /// <param name="copied">For each partition of the mirror, its end, and the source's epoch of its last batch or -1.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<HashSet<int>> FindCutAsync(IRemoteLog remote, IReadOnlyList<(long End, int Epoch)> copied, CancellationToken ct)
    {
        int[] shared = [.. Enumerable.Range(0, Math.Min(copied.Count, Topic.Leaders.Count))];
        IReadOnlyList<long> ends = await remote.ReadEndsAsync([.. shared.Select(p => new RemotePartition(Topic.Name, p))], ct);
        HashSet<int> cut = [.. shared.Where(p => ends[p] < copied[p].End)];
        foreach (IGrouping<int, int> led in shared.Where(p => copied[p].Epoch >= 0).GroupBy(p => Topic.Leaders[p].Broker))
        {
            using IRemoteBroker broker = await ConnectAsync(remote, led.Key, ct);
            foreach ((int p, RemoteOffset end) in led.Zip(await broker.FindEpochEndsAsync([.. led.Select(p => At(p, copied[p].Epoch))], ct) ?? []))
            {
                cut.UnionWith(end.Problem is not null || end.Offset < copied[p].End || (end.Epoch >= 0 && end.Epoch != copied[p].Epoch) ? [p] : []);
            }
        }
        return cut;
    }

    /// <summary>Finds the partitions in which the source does not show a record. A cleanup excuses that, unless the history is in doubt.</summary>
    public async Task<List<int>> FindLackingAsync(
        IRemoteLog remote, LogProbe probe, IEnumerable<(int Partition, Fingerprint Print)> records, bool needsAnswers, CancellationToken ct)
    {
        List<int> lacking = [];
        List<(int Partition, Fingerprint Print)> removed = [];
        foreach (IGrouping<int, (int Partition, Fingerprint Print)> led in records.GroupBy(r => Topic.Leaders[r.Partition].Broker))
        {
            using IRemoteBroker broker = await ConnectAsync(remote, led.Key, ct);
            (Likeness[] found, _) = await probe.AskAsync(broker, [.. led.Select(r => (At(r.Partition, 0), r.Print))], ct);
            if (needsAnswers && found.Contains(Likeness.Unanswered))
            {
                throw new BrokerException(BrokerErrorCode.TimedOut, "The source does not show its records now. Run the command again.");
            }
            lacking.AddRange(led.Where((_, i) => IsLacking(found[i])).Select(r => r.Partition));
            removed.AddRange(led.Where((_, i) => found[i] == Likeness.Removed));
        }

        // Without compaction, a gap within the source's log stands for an aborted transaction of another history.
        if (removed.Count > 0 && Settings?.GetValueOrDefault("cleanup.policy") == "delete")
        {
            long[] starts = await ReadStartsAsync(remote, ct);
            lacking.AddRange(removed.Where(r => r.Print.Offset >= starts[r.Partition]).Select(r => r.Partition));
        }
        return lacking;

        bool IsLacking(Likeness found) => found == Likeness.Removed ? IsFromCopy || NeedsRecords : found != Likeness.Same;
    }

    /// <exception cref="BrokerException">The source has no such topic.</exception>
    public static async Task<MirrorSource> ReadAsync(IRemoteLog remote, string name, CancellationToken ct, string ifMissing = "")
    {
        RemoteCluster cluster = await remote.DescribeAsync([name], ct);
        RemoteTopic topic = cluster.Topics.FirstOrDefault(t => t.Name == name) ?? throw new LinkException($"The source does not describe '{name}'.");
        return topic.IsMissing ? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"The source has no topic '{name}'.{ifMissing}")
            : topic.Problem is { } problem ? throw new LinkException(problem)
            : new MirrorSource(cluster.ClusterId, topic, await remote.ReadSettingsAsync(name, ct));
    }

    private static Task<IRemoteBroker> ConnectAsync(IRemoteLog remote, int leader, CancellationToken ct) =>
        remote.ConnectAsync(leader >= 0 ? leader : throw new LinkException("A partition has no leader at the source."), ct);

    private RemoteRead At(int partition, long offset) =>
        new(new RemotePartition(Topic.Name, partition), Topic.Id, Topic.Leaders[partition].Epoch, offset);
}

/// <summary>Creates mirrors. Thread-safe.</summary>
internal sealed class MirrorFactory(LinkServices services, TopicAdmin topics)
{
    // Far enough below 2^53, so that ids stay exact in programs that read them as doubles.
    private const long ProducerIdSpan = 1L << 52;

    public long DrawProducerIdBase() => StoredMirror.ProducerIdMin + (long)(services.Ports.Random.NextDouble() * ProducerIdSpan);

    public StoredMirror Plan(TopicId topic, MirrorRequest request, MirrorSource source) => new(
        topic, request.Link, source.Topic.Name, Follower.Shorten(source.ClusterId), source.Topic.Id, request.Groups ?? NamePattern.All)
    {
        CopiesAcls = request.CopiesAcls, BytesPerSecond = request.BytesPerSecond, Since = services.Clock.GetUtcNow(),
        Generation = source.Generation + 1, AgentGroup = services.AgentGroup,
        SourceStart = SourceStarts.FindLast(source.Settings),
    };

    /// <summary>Checks the topic that <see cref="CreateAsync"/> would create.</summary>
    public TopicDescription Check(string name, MirrorRequest request, MirrorSource source, TopicDescription? replaced)
    {
        if (!SourceSplits.Cover(source.Settings, source.Topic.Leaders.Count))
        {
            throw source.StaleServer();
        }
        TopicConfig config = replaced?.Config.Without(TopicConfig.SealedName).Without(TopicConfig.CleanupPausedName) ?? TopicConfig.Default;
        TopicSplits? splits = SourceSplits.Read(source.Settings, known: null, services.Clock.GetUtcNow());
        TopicDescription topic = topics.CheckNew(
            name, Math.Max(source.Topic.Leaders.Count, splits?.Children[^1].Child + 1 ?? 0), replaced?.Durability ?? request.Durability,
            config.Apply(FollowedSettings.Compare(config, source.Settings)),
            replaced);
        return topic with { Splits = splits };
    }

    /// <summary>Creates an empty mirror. It may take the place of a sealed topic or of another mirror.</summary>
    /// <remarks>The new mirror gets the group offsets of the <paramref name="kept"/> partitions.</remarks>
    public async Task<TopicId> CreateAsync(
        string name, MirrorRequest request, MirrorSource source, TopicDescription? replaced, CancellationToken ct, List<KeptOffsets>? kept = null)
    {
        Invariant.Check(kept is null || replaced is not null, "Only a replaced topic passes on group offsets.", services.Loops.Latch);
        Invariant.Check(kept?.TrueForAll(k => k.Min >= 0 && k.Min <= k.Max) != false, "Kept offsets have a range.", services.Loops.Latch);
        TopicDescription topic = Check(name, request, source, replaced) with
        {
            Id = new TopicId(services.Ports.Random.NextGuid()),
            CreatedAt = services.Clock.GetUtcNow(),
        };
        await services.FollowMasksAsync(name, request.Link, source.Settings, ct, isNew: replaced is null);
        (StoredMirror mirror, long producerIdBase) = (Plan(topic.Id, request, source), DrawProducerIdBase());
        ReplicaSet? former = replaced is null ? null : (await services.Metadata.ReadLeasesAsync([new TopicPartition(replaced.Id, 0)], ct))[0].Replicas;
        await topics.AddAsync(
            topic, replaced, former is { HasDefaultFactor: false } ? former.Wanted.Count : null,
            placed => services.Metadata.CreateMirrorAsync(topic, placed, mirror, replaced?.Id, producerIdBase, CancellationToken.None, kept), ct);
        await services.Book.NoteChangeAsync(ct);
        return topic.Id;
    }
}
