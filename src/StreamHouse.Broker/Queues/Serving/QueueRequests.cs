using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>Implements <see cref="IQueues"/>. Creations, resets and deletions go to the metadata, where the leaders learn of them.</summary>
internal sealed class QueueRequests(QueueServices services, QueueRoutes routes, IPartitions partitions, AgentGroupScope scope) : IQueues
{
    private const int QuestionsAtOnce = 16;

    private readonly TakeRotation _rotation = new(services.Clock);

    /// <summary>Whether this is an API server.</summary>
    public required bool ForwardsAll { get; init; }

    /// <summary>Reads the cluster's settings after a change.</summary>
    public required Func<Task> FollowAsync { get; init; }

    /// <summary>Says whether a topic is a mirror that is not promoted.</summary>
    public required Func<TopicId, CancellationToken, Task<bool>> IsMirror { get; init; }

    private string ResetsName => scope.Qualify(ClusterSettings.QueueResetsName);

    public Task<TakeResult> TakeAsync(TakeRequest request, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(request.Group);
        if (request.Terms.Lock?.TotalMilliseconds < 1 || request.Terms.Lock > QueueRules.LockMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, "A lock must last from 1 ms to 1 hour.");
        }

        return new LongPoll(services, routes, _rotation.Apply(request), ForwardsAll || !request.FindsLeaders).RunAsync(ct);
    }

    public async Task<IReadOnlyList<BrokerErrorCode>> SettleAsync(string group, IReadOnlyList<Settlement> settlements, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);
        BrokerErrorCode[] outcomes = [.. settlements.Select(static _ => BrokerErrorCode.NotLeader)];
        await routes.SettleRestAsync(group, settlements, outcomes, ct);
        return outcomes;
    }

    public async Task<long> RedriveAsync(string group, TopicPartition partition, long first, long last, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);
        return (await routes.AskLeaderAsync(new QueueCall(group, [partition]) { Redrive = SpanOf(first, last) }, ct)).Redriven;
    }

    public async Task<long> DiscardAsync(string group, TopicPartition partition, long first, long last, CancellationToken ct)
    {
        GroupName.ThrowIfInvalid(group);
        return (await routes.AskLeaderAsync(new QueueCall(group, [partition]) { Discard = SpanOf(first, last) }, ct)).Discarded
            ?? throw new BrokerException(BrokerErrorCode.UpgradeNeeded, $"The leader of partition {partition.Partition} cannot discard. Upgrade it.");
    }

    public Task<bool> CreateAsync(string group, TopicId topic, CancellationToken ct) => CreateWithAsync(group, topic, [], ct);

    public Task<bool> CreateWithAsync(string group, TopicId topic, IReadOnlyList<string> settings, CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () =>
            (await services.Store.ListQueuesAsync(StoredIdOf(group), topic, ct)).Count == 0
            && await StartAsync(group, topic, new Dictionary<int, long>(), settings, mayCreate: true, ct));

    public Task ResetAsync(string group, TopicId topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => StartAsync(group, topic, offsets, [], mayCreate: true, ct));

    public Task ResetExistingAsync(string group, TopicId topic, IReadOnlyDictionary<int, long> offsets, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => StartAsync(group, topic, offsets, [], mayCreate: false, ct));

    public Task DeleteAsync(string group, TopicId? topic, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await services.Store.DeleteQueuesAsync(StoredIdOf(group), topic, ResetsName, ct);
        await FollowAsync();
        return true;
    });

    public Task RemoveAsync(string group, TopicId topic, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await services.Store.RemoveQueueAsync(StoredIdOf(group), topic, RowsOf(group, QueueDefaults.RowNames), ResetsName, ct);
        await FollowAsync();
        return true;
    });

    public async Task<IReadOnlyDictionary<int, long>> FindStartsAsync(string group, TopicId topic, long start, CancellationToken ct)
    {
        Dictionary<int, long> offsets = [];
        foreach (PartitionStatus log in await partitions.ReadAsync(topic, ct))
        {
            offsets[log.Partition.Partition] = await FindStartAsync(services.RulesOf(group), log, start, ct);
        }
        return offsets;
    }

    public async Task<IReadOnlyList<QueueStatus>> ListAsync(string? group, TopicId? topic, CancellationToken ct)
    {
        string? stored = group is null ? null : StoredIdOf(group);
        IReadOnlyList<QueueRow> rows = await StorageFaults.TranslateAsync(() => services.Store.ListQueuesAsync(stored, topic, ct));
        List<StoredQueue> queues = StoredQueue.AllOf(rows, services);
        TopicPartition[] all = [.. queues.DistinctBy(queue => queue.Topic.Id).SelectMany(queue => queue.Rows.Select(row => row.Partition))];
        Dictionary<TopicPartition, PartitionStatus> logs =
            all.Length == 0 ? [] : (await partitions.ReadAsync(all, ct)).ToDictionary(p => p.Partition);

        // With links, each question reads the metadata. So only queues with waiting letters ask.
        HashSet<TopicId> mirrors = [];
        IEnumerable<StoredQueue> waiting = queues.Where(queue => queue.Rows.Any(row => row.Counts.Rejected > 0));
        foreach (TopicId letters in waiting.Select(queue => queue.FindLetters(services)?.Id).OfType<TopicId>().Distinct())
        {
            _ = await IsMirror(letters, ct) && mirrors.Add(letters);
        }
        return
        [
            .. queues.Select(queue => queue.Describe(logs, mirrors, services))
                .OrderBy(queue => queue.Group, StringComparer.Ordinal).ThenBy(queue => queue.Topic.Name, StringComparer.Ordinal),
        ];
    }

    public async Task<string> DescribeDeadAsync(string group, Func<string, bool> maySee, CancellationToken ct)
    {
        if (!GroupName.IsValid(group) || services.Cluster.Settings.QueueResets is null || services.FindOlderServer() is not null)
        {
            return "";
        }
        List<(string Topic, QueueRow Row)> having =
        [
            .. StoredQueue.AllOf(await StorageFaults.TranslateAsync(() => services.Store.ListQueuesAsync(StoredIdOf(group), null, ct)), services)
                .Where(queue => maySee(queue.Topic.Name))
                .SelectMany(queue => queue.Rows.Where(row => row.Counts.Dead + row.Counts.Expired > 0), (queue, row) => (queue.Topic.Name, row)),
        ];
        List<string> lines = [];
        foreach ((string Topic, QueueRow Row)[] some in having.Chunk(QuestionsAtOnce))
        {
            lines.AddRange(await TaskWaits.AllAsync(some.Select(one => AskAsync(one.Topic, one.Row))));
        }
        return string.Concat(lines);

        async Task<string> AskAsync(string topic, QueueRow row)
        {
            QueueCall call = new(group, [row.Partition]) { ListDead = new(Math.Max(1, DeadList.RangesMax / having.Count), row.Version) };
            return (await routes.AskLeaderAsync(call, ct)).Dead is { } list ? $"{topic} {row.Partition.Partition} {list}\n" : "";
        }
    }

    private static OffsetSpan SpanOf(long first, long last) => new(Math.Max(0, first), Math.Min(last, long.MaxValue - 1) + 1);

    private string StoredIdOf(string group)
    {
        GroupName.ThrowIfInvalid(group);
        return services.StoredIdOf(group);
    }

    private string[] RowsOf(string group, IEnumerable<string> settings) =>
        [.. settings.Select(name => scope.Qualify(GroupSettings.KeyOf(group, name)))];

    private async Task<bool> StartAsync(
        string group, TopicId topic, IReadOnlyDictionary<int, long> given, IReadOnlyList<string> settings, bool mayCreate, CancellationToken ct)
    {
        string stored = StoredIdOf(group);

        // Another server may just have stored where the group starts.
        await FollowAsync();
        QueueRules rules = services.RulesOf(group);
        if (!settings.All(services.Cluster.Settings.Groups.RowsOf(group).ContainsKey))
        {
            throw QueueStarts.SettingsGone();
        }

        IReadOnlyList<PartitionStatus> logs = await partitions.ReadAsync(topic, ct);
        if (given.Keys.Any(partition => partition < 0 || partition >= logs.Count))
        {
            throw new BrokerException(BrokerErrorCode.UnknownPartition, $"The topic has the partitions 0 to {logs.Count - 1}.");
        }
        long start = rules.StartAt(services.Clock.GetUtcNow());
        long[] offsets = new long[logs.Count];
        for (int i = 0; i < offsets.Length; i++)
        {
            offsets[i] = given.GetValueOrDefault(i, -1) is >= 0 and long offset
                ? Math.Max(offset, logs[i].LogStartOffset)
                : await FindStartAsync(rules, logs[i], start, ct);
        }
        QueueStarts starts = new(stored, topic, offsets, [.. given.Keys.Order()], services.NewVersion(), ResetsName)
        {
            MustExist = !mayCreate,
            NeededSettings = settings.Count == 0 ? null : RowsOf(group, settings),
        };
        bool isNew = await services.Store.StartQueueAsync(starts, ct);
        await FollowAsync();
        return isNew;
    }

    private async Task<long> FindStartAsync(QueueRules rules, PartitionStatus log, long start, CancellationToken ct)
    {
        if (start == QueueStart.Earliest)
        {
            return log.LogStartOffset;
        }
        log.RequireEnd(services.Topics.Find(log.Partition.Topic)?.Name ?? "");
        return start >= 0 && await partitions.FindTimeAsync(log, start, ct) is >= 0 and long found ? found
            : rules.Isolation == IsolationLevel.ReadCommitted ? log.LastStableOffset
            : log.HighWatermark;
    }
}
