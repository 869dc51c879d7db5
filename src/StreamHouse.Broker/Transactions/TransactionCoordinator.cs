using StreamHouse.Broker.Async;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Transactions;

/// <summary>Coordinates transactions. All their state is in the metadata, so a new coordinator has nothing to load. See ADR 0022.</summary>
internal sealed class TransactionCoordinator : ITransactionCoordinator, ITransactionCheck, IAsyncDisposable
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _stop = new();

    // Requests of one id run one at a time. Concurrent ones would only force each other to retry.
    private readonly KeyedGates _gates = new();
    private readonly TransactionServices _services;
    private readonly TransactionShards _shards;
    private readonly IGroupCoordinator _groups;
    private readonly Func<TopicId, TopicDescription?> _findTopic;
    private readonly MarkerWriter _markers;
    private readonly TransactionRows _rows;
    private readonly ProducerRequests _requests;
    private readonly JoinedClaims _claims;
    private readonly OperatorAborts _aborts;
    private Task _scanning = Task.CompletedTask;
    private long _loggedAt = -1;

    /// <param name="services">The shared parts.</param>
    /// <param name="shards">Tells which ids this process serves.</param>
    /// <param name="open">Finds transactions that only partitions remember.</param>
    /// <param name="groups">Stages the offsets of transactions.</param>
    /// <param name="findTopic">Finds live topics.</param>
    /// <param name="writeMarker">See <see cref="IPartitions.WriteMarkerAsync"/>.</param>
    /// <param name="newProducerId">See <see cref="IPartitions.NewProducerIdAsync"/>.</param>
    public TransactionCoordinator(
        TransactionServices services, TransactionShards shards, OpenPartitions open, IGroupCoordinator groups,
        Func<TopicId, TopicDescription?> findTopic, Func<TopicPartition, TransactionMarker, CancellationToken, Task> writeMarker,
        Func<CancellationToken, Task<long>> newProducerId)
    {
        (_services, _shards, _groups, _findTopic) = (services, shards, groups, findTopic);
        _markers = new MarkerWriter(services, writeMarker);
        _rows = new TransactionRows(services, _markers);
        _requests = new ProducerRequests(services, _rows, _markers, newProducerId);
        _claims = new(
            services.Clock, (id, producer, take) => GrowAsync(id, () => _requests.AddAsync(id, producer, take(), isImplicit: true, CancellationToken.None)));
        _aborts = new OperatorAborts(services, _rows, _markers, open, newProducerId);
        Scan = new TransactionScan(services, _rows, _markers, shards);
        services.Metrics.Observe(BrokerGauge.UnfinishedTransactions, () => Scan.Unfinished);
    }

    /// <summary>Ends timed-out and abandoned transactions in the background.</summary>
    public TransactionScan Scan { get; }

    /// <summary>Starts the scan in the background.</summary>
    public void Start() => _scanning = Scan.RunAsync(_stop.Token);

    /// <summary>Stops the scan and the markers. Transactions continue with the next coordinator.</summary>
    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _scanning;
        await _markers.DisposeAsync();
        _stop.Dispose();
    }

    /// <inheritdoc/>
    public async Task<ProducerIdentity> InitAsync(string transactionalId, TimeSpan timeout, ProducerIdentity? present, CancellationToken ct)
    {
        TransactionalIds.ThrowIfInvalid(transactionalId);
        if (timeout < TimeSpan.FromMilliseconds(1) || timeout > _services.Options.TimeoutMax)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidTransactionTimeout,
                $"The transaction timeout {timeout} is not between 1 ms and {_services.Options.TimeoutMax}. Transactions:TimeoutMax sets the limit.");
        }
        _shards.ThrowUnlessServed(transactionalId);
        return await GrowAsync(transactionalId, () => _requests.InitAsync(transactionalId, timeout, present, ct));
    }

    /// <inheritdoc/>
    public async Task AddPartitionsAsync(
        string transactionalId, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        TransactionalIds.ThrowIfInvalid(transactionalId);
        _shards.ThrowUnlessServed(transactionalId);
        foreach (TopicPartition partition in partitions)
        {
            TopicDescription topic = _findTopic(partition.Topic)
                ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic with the id {partition.Topic}.");
            if ((uint)partition.Partition >= topic.Partitions)
            {
                throw new BrokerException(BrokerErrorCode.UnknownPartition, $"The topic '{topic.Name}' has no partition {partition.Partition}.");
            }
        }
        await AddAsync(transactionalId, producer, partitions, isImplicit: false, ct);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetsAsync(TransactionalCommit commit, CancellationToken ct)
    {
        TransactionalIds.ThrowIfInvalid(commit.TransactionalId);
        GroupName.ThrowIfInvalidForOffsets(commit.Group);
        int number = commit.Begins
            ? await AddAsync(commit.TransactionalId, commit.Producer, [], isImplicit: true, ct)
            : await FindOpenForOffsetsAsync(commit, ct);
        IReadOnlyList<BrokerErrorCode> outcomes = await _groups.StageOffsetsAsync(
            commit.Group, commit.Member, commit.Offsets, new StagingTransaction(commit.Producer.Id, number, _services.Options.PartitionsMax), ct);
        if (outcomes.Contains(BrokerErrorCode.InvalidTransactionState))
        {
            // The transaction has ended meanwhile. The producer must learn if it was fenced.
            await _requests.FindOpenAsync(commit.TransactionalId, commit.Producer, ct);
        }
        return outcomes;
    }

    /// <inheritdoc/>
    public async Task<ProducerIdentity> EndAsync(
        string transactionalId, ProducerIdentity producer, bool commits, bool bumpsEpoch, CancellationToken ct)
    {
        TransactionalIds.ThrowIfInvalid(transactionalId);
        _shards.ThrowUnlessServed(transactionalId);
        CurrentWork.JoinChain();
        return await _gates.RunAsync(transactionalId, () => _requests.EndAsync(transactionalId, producer, commits, bumpsEpoch, ct));
    }

    /// <inheritdoc/>
    public Task AbortAsync(ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct) =>
        _aborts.AbortAsync(producer, partitions, ct);

    /// <inheritdoc/>
    public async Task<StableOffsets> FetchStableOffsetsAsync(string group, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken ct)
    {
        // The order matters. The first call waits for the writes that the group has accepted. Offsets that are no longer staged at the second step
        // are published or dropped, so the third step reads final values.
        await _groups.FetchOffsetsAsync(group, [], ct);
        IReadOnlyList<StagedOffset> staged = await ListStagedAsync(group, ct);
        HashSet<TopicPartition>? wanted = partitions is null ? null : [.. partitions];
        HashSet<TopicPartition> unstable = [];
        foreach (IGrouping<string, StagedOffset> held in staged.Where(s => wanted?.Contains(s.Partition) != false).GroupBy(s => s.TransactionalId))
        {
            // Until the row is complete, only the process that wrote the markers knows that they exist. Writing them again is faster than waiting.
            if (await _rows.FindAsync(held.Key, ct) is { } row
                && (row.State == TransactionState.Ongoing || (row.IsDecided && (unstable.Count > 0 || !await _markers.TryFinishAsync(row, ct)))))
            {
                unstable.UnionWith(held.Select(s => s.Partition));
            }
        }
        return new StableOffsets(await _groups.FetchOffsetsAsync(group, partitions, ct), unstable);
    }

    /// <inheritdoc/>
    public async Task<TransactionDescription?> DescribeAsync(string transactionalId, CancellationToken ct)
    {
        _shards.ThrowUnlessServed(transactionalId);
        return await _rows.FindAsync(transactionalId, ct) is { } row ? Describe(row) : null;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TransactionDescription>> ListAsync(CancellationToken ct, bool onlyUnfinished = false) =>
        [.. (await _rows.ListAsync(onlyUnfinished, ct)).Where(row => _shards.Serves(row.Id)).Select(Describe)];

    /// <inheritdoc/>
    public TopicPartition? ShardOf(string transactionalId) => _shards.ShardOf(transactionalId);

    /// <inheritdoc/>
    public async Task<int> CheckAsync(TransactionClaim claim, long producerId, short epoch, TopicPartition partition, CancellationToken ct)
    {
        ProducerIdentity producer = new(producerId, epoch);
        if (claim.AddsPartition)
        {
            return await _claims.AddAsync(claim.TransactionalId, producer, partition);
        }
        StoredTransaction open = await _requests.FindOpenAsync(claim.TransactionalId, producer, ct);
        return open.Partitions.Contains(partition) ? open.Number : throw new BrokerException(
            BrokerErrorCode.InvalidTransactionState,
            "The partition is not part of the producer's open transaction. It was not added, or its topic was deleted and created again. Abort.");
    }

    private TransactionDescription Describe(StoredTransaction stored)
    {
        StoredTransaction row = _markers.HasFinished(stored) ? stored.Complete() : stored;
        return new TransactionDescription(row.Id, row.Producer, row.State, row.Timeout, row.StartedAt, row.Partitions);
    }

    private Task<int> AddAsync(
        string id, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, bool isImplicit, CancellationToken ct) =>
        GrowAsync(id, () => _requests.AddAsync(id, producer, partitions, isImplicit, ct));

    // The group must have been added. After any explicit request it counts as added, because storing it would cost each transaction another write.
    private async Task<int> FindOpenForOffsetsAsync(TransactionalCommit commit, CancellationToken ct)
    {
        StoredTransaction open = await _requests.FindOpenAsync(commit.TransactionalId, commit.Producer, ct);
        return !open.IsImplicit || (await ListStagedAsync(commit.Group, ct)).Any(staged => staged.TransactionalId == open.Id)
            ? open.Number
            : throw new BrokerException(
                BrokerErrorCode.InvalidTransactionState, "The group was not added to the producer's open transaction. Abort.");
    }

    private Task<IReadOnlyList<StagedOffset>> ListStagedAsync(string group, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => _services.Store.ListStagedOffsetsAsync(AgentGroupStore.PrefixOf(_services.AgentGroup) + group, ct));

    // Runs a request that adds an id, a transaction or partitions. Kafka's responses carry no message, so the log explains a refusal.
    private async Task<T> GrowAsync<T>(string id, Func<Task<T>> request)
    {
        try
        {
            return await _gates.RunAsync(id, request);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TransactionLimitReached)
        {
            LogRefusal(id, e.Message);
            throw;
        }
    }

    private void LogRefusal(string id, string reason)
    {
        long last = Volatile.Read(ref _loggedAt);
        if (last < 0 || _services.Clock.GetElapsedTime(last) >= LogInterval)
        {
            Volatile.Write(ref _loggedAt, _services.Clock.GetTimestamp());
            Log.Refused(_services.Logger, id, reason);
        }
    }
}
