using System.Collections.Concurrent;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Reading;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Serves the requests that other processes of the cluster send with <see cref="IPeerCalls"/>. Safe for concurrent use.</summary>
public sealed class PeerRequests
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    private readonly Func<PeerAppend, PartitionWriter?, Task<AppendResult>> _append;
    private readonly TimeProvider _clock;
    private readonly LedPartitions _led;
    private readonly WaitTimeouts _timeouts;
    private readonly NewSlices _slices;
    private readonly ConcurrentDictionary<(Guid Sender, TopicPartition Partition), Lane> _lanes = new();

    internal PeerRequests(Func<PeerAppend, PartitionWriter?, Task<AppendResult>> append, LedPartitions led, NewSlices slices, TimeProvider clock)
    {
        (_append, _led, _slices, _clock, _timeouts) = (append, led, slices, clock, new WaitTimeouts(clock));
    }

    /// <summary>Serves <see cref="IPeerCalls.AskQueueAsync"/>.</summary>
    public Func<QueueCall, CancellationToken, Task<QueueAnswer>> AnswerQueueAsync { get; internal init; } =
        static (_, _) => throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server has no queues.");

    /// <summary>Serves <see cref="IPeerCalls.AskSplitAsync"/>.</summary>
    public Func<SplitCall, SplitAnswer> AnswerSplit { get; internal init; } = static _ => new();

    /// <summary>Answers <see cref="IWitnessCalls"/>. Null for a unified server.</summary>
    internal Witness? Witness { get; init; }

    /// <summary>Answers <see cref="ILeaderCalls"/>.</summary>
    public required LedTails Tails { get; init; }

    /// <summary>Answers questions about this process's replicas. Null if it holds none.</summary>
    internal Func<byte[], Task<byte[]>>? Replicas { get; init; }

    internal ITransactionCheck Transactions { get; init; } = null!;

    /// <summary>Adds a partition to a producer's transaction, or begins one with it. Returns the number of the transaction.</summary>
    public Task<int> ClaimAsync(PartitionClaim claim, CancellationToken ct) =>
        Transactions.CheckAsync(new(claim.TransactionalId, AddsPartition: true), claim.ProducerId, claim.ProducerEpoch, claim.Partition, ct);

    /// <summary>See <see cref="IPeerCalls.AskReplicasAsync"/>.</summary>
    public async Task<byte[]> AnswerForReplicasAsync(byte[] question) => await (Replicas?.Invoke(question)
        ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server holds no replicas."));

    /// <summary>See <see cref="IWitnessCalls.AskWitnessAsync"/>.</summary>
    public Task<WitnessAnswer> TestifyAsync(WitnessQuestion question, CancellationToken ct) =>
        Witness?.AnswerAsync(question, ct) ?? Task.FromResult(new WitnessAnswer(Abilities.None));

    /// <summary>Appends a batch that a client has sent to another process. Call it in the order of arrival.</summary>
    /// <param name="sender">The process that sends it.</param>
    /// <param name="append">The batch.</param>
    public Task<AppendResult> Append(Guid sender, in PeerAppend append)
    {
        Lane lane = _lanes.GetOrAdd((sender, append.Request.Partition), static _ => new Lane());
        lock (lane)
        {
            lane.UsedAt = _clock.GetTimestamp();
            if (!lane.TryEnter(append))
            {
                return Task.FromResult(
                    lane.Refusal ?? AppendResult.Refused(BrokerErrorCode.NotLeader, "The leader did not get the batches in order. Retry."));
            }
            PartitionWriter? writer = _led.Find(append.Request.Partition);
            if (writer is not null && writer.Epoch != append.Epoch)
            {
                AppendResult refusal = AppendResult.Refused(BrokerErrorCode.NotLeader, "The leader of the partition has changed. Retry.");
                lane.Note(append.Attempt, refusal);
                return Task.FromResult(refusal);
            }
            if (append.Missing is { } missing)
            {
                _led.NoteRefused(append.Request, missing);
            }
            Task<AppendResult> answer = _append(append, writer);
            if (answer.IsCompletedSuccessfully)
            {
                lane.Note(append.Attempt, answer.Result);
            }
            else
            {
                _ = NoteAsync(lane, append.Attempt, answer);
            }
            return answer;
        }
    }

    /// <summary>Appends a marker to a partition that this process leads. Completes when the marker is durable.</summary>
    /// <exception cref="BrokerException">The marker might not have been stored.</exception>
    public Task WriteMarkerAsync(TopicPartition partition, TransactionMarker marker, CancellationToken ct) =>
        MarkerSender.AppendAsync(_led.Find(partition), marker, ct);

    /// <summary>See <see cref="IPeerCalls.AwaitNewsAsync"/>.</summary>
    public async Task<IReadOnlyList<PartitionNews>> AwaitNewsAsync(IReadOnlyList<KnownEnd> known, TimeSpan wait, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(known);
        if (wait <= TimeSpan.Zero)
        {
            return FindNews(known);
        }
        FetchWaiter waiter = new(missingBytes: 1);
        List<IReadablePartition> waitsOn = new(known.Count);
        try
        {
            foreach (KnownEnd end in known)
            {
                PartitionWriter? partition = _led.Find(end.Partition);
                if (partition is { Durability.IsReplicated: false })
                {
                    // Not for quorum partitions: the metadata can confirm a slice of theirs although the next leader has stored another one.
                    _slices.Follow(end.Partition);
                }
                if (partition is null || !partition.TryWait(waiter, new FetchPartition(end.Partition, end.EndOffset, 0), end.EndOffset))
                {
                    return FindNews(known);
                }
                waitsOn.Add(partition);
            }
            _timeouts.WakeAfter(waiter, wait);
            await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(static w => ((FetchWaiter)w!).Wake(), waiter);
            await waiter.Woken;
        }
        finally
        {
            _timeouts.End(waiter);
            waitsOn.ForEach(p => p.EndWait(waiter));
        }
        return FindNews(known);
    }

    /// <summary>Forgets senders that have sent nothing for a while. No batch of theirs can still be on its way.</summary>
    internal void DropUnused()
    {
        _slices.DropUnused();
        foreach (((Guid, TopicPartition) key, Lane lane) in _lanes)
        {
            if (_clock.GetElapsedTime(lane.UsedAt) > IdleMax)
            {
                _lanes.TryRemove(key, out _);
            }
        }
    }

    private List<PartitionNews> FindNews(IReadOnlyList<KnownEnd> known)
    {
        List<PartitionNews> news = [];
        foreach (KnownEnd end in known)
        {
            PartitionWriter? writer = _led.Find(end.Partition);
            PartitionStatus now = writer?.Describe() ?? PartitionStatus.Offline(end.Partition);
            now = now with { LogEndOffset = Math.Max(now.HighWatermark, writer?.AnsweredEarlyEnd ?? 0) };
            if (!now.Online || now.HighWatermark != end.EndOffset || now.LogEndOffset > end.EndOffset)
            {
                news.Add(new PartitionNews(now, now.Online ? _slices.From(end.Partition, end.EndOffset) : []));
            }
        }
        return news;
    }

    private static async Task NoteAsync(Lane lane, int attempt, Task<AppendResult> answer)
    {
        AppendResult result = await answer;
        lock (lane)
        {
            lane.Note(attempt, result);
        }
    }

    /// <summary>The appends to one partition that come through one other process.</summary>
    private sealed class Lane
    {
        private int _attempt;
        private int _next;
        private long _epoch;

        /// <summary>When the last append came, as a timestamp of the clock.</summary>
        public long UsedAt { get; set; }

        /// <summary>The first refusal of the attempt.</summary>
        public AppendResult? Refusal { get; private set; }

        /// <summary>Counts a batch. False if its attempt is outdated, or if an earlier batch was refused, is missing or had another epoch.</summary>
        public bool TryEnter(in PeerAppend append)
        {
            if (append.Attempt > _attempt)
            {
                (_attempt, _next, Refusal) = (append.Attempt, 0, null);
            }
            if (append.Attempt < _attempt || append.Position != _next || Refusal is not null)
            {
                return false;
            }
            if (_next > 0 && append.Epoch != _epoch)
            {
                // The writer of the earlier epoch may have refused a batch a moment ago.
                return false;
            }
            (_next, _epoch) = (_next + 1, append.Epoch);
            return true;
        }

        public void Note(int attempt, in AppendResult result)
        {
            if (attempt == _attempt && PeerAppend.EndsAttempt(result.Error))
            {
                Refusal ??= result;
            }
        }
    }
}
