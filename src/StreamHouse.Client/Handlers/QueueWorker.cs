using Google.Protobuf.Collections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Handlers;

/// <summary>
/// Feeds a queue's handlers while the host runs. One call at a time carries all pending settlements, and takes records for all free slots. While
/// the handlers are fast, it also takes ahead. A long poll carries no settlements, because their results would wait with it. During a long poll,
/// they travel alone.
/// </summary>
internal sealed class QueueWorker : BackgroundService, IHealthCheck
{
    // A request takes 10,000 settlements, and each slot can have four unconfirmed ones for each of its records.
    private const int RecordsMax = 2500;

    private static readonly TimeSpan PollTime = TimeSpan.FromSeconds(20), CancelTimeMax = TimeSpan.FromSeconds(5);

    // A receive that takes longer counts as a long poll, so that it delays no other settlement beyond its lock.
    private static readonly TimeSpan ReceivePatience = TimeSpan.FromMilliseconds(100);

    // The server must learn that a stop has cancelled a long poll. Otherwise that would take the records which the stop releases.
    private static readonly TimeSpan CancelNotice = TimeSpan.FromMilliseconds(500);

    private readonly StreamHouseClient _client;
    private readonly QueuePlan _plan;
    private readonly string _topic, _group;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly int _slotRecords;
    private readonly QueueSlots _slots;
    private readonly AheadWindow _window;
    private readonly QueueDeliveries _deliveries;
    private readonly Backoff _backoff;
    private readonly CancellationToken _hostStopping;
    private volatile string? _failure;
    private volatile bool _hasBacklog = true, _isInLongPoll;

    public QueueWorker(IServiceProvider services, StreamHouseClient client, QueuePlan plan)
    {
        (_client, _plan, _topic, _group, _clock) = (client, plan, plan.Handlers.Topic, plan.Handlers.Group, client.Clock);
        Pipeline = new Pipeline(services, client, plan.Handlers);
        int slots = plan.Handlers.Shared.Parallelism;
        (_log, _slotRecords) = (Pipeline.Logger, Math.Min(plan.Handlers.BatchSize, RecordsMax / slots));
        _slots = new QueueSlots(slots, unsettledMax: (4 * slots) + (HasBatches ? 0 : 2 * AheadWindow.SizeMax));
        _window = new AheadWindow(slots);
        _deliveries = new QueueDeliveries(Pipeline, _slots, _window, _clock);
        _hostStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
        _backoff = new Backoff(client.ConsumerDefaults.Retry, Random.Shared);
    }

    public Pipeline Pipeline { get; }

    /// <inheritdoc cref="QueueDeliveries.HasRetries"/>
    public bool HasRetries => _deliveries.HasRetries;

    private bool HasBatches => _slotRecords > 1;

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((_failure ?? Pipeline.Trouble) is { } cause ? HealthCheckResult.Degraded(cause) : HealthCheckResult.Healthy());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A host stops its services one after the other, but has only 30 s for all of them.
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _hostStopping);
        _deliveries.Stopping = stoppingToken = stopping.Token;

        // Only the start creates the queue. Otherwise a running worker would repeat the whole topic after a deletion.
        while (!stoppingToken.IsCancellationRequested && !await TryAsync(CreateAsync(stoppingToken), []).OffContext())
        {
            await Task.Delay(_backoff.Next(), _clock, stoppingToken).EndOffContext();
        }
        using CancellationTokenSource cancelled = new(), abandoned = new();
        _deliveries.Cancelled = cancelled.Token;
        using CancellationTokenRegistration givingBack = stoppingToken.Register(_deliveries.GiveBackWaiting);
        Task loop = LoopAsync(stoppingToken, cancelled.Token, abandoned.Token);
        await loop.WaitAsync(stoppingToken).EndOffContext();
        await loop.WaitAsync(_plan.Handlers.Shared.StopTimeout, _clock, CancellationToken.None).EndOffContext();
        await Task.WhenAll(cancelled.CancelAsync(), loop).WaitAsync(CancelTimeMax, _clock, CancellationToken.None).EndOffContext();
        await abandoned.CancelAsync().OffContext();
        await loop.OffContext();
        await Pipeline.CloseAsync().OffContext();
    }

    private static void Complete(List<PendingSettlement> sent, RepeatedField<SettlementResult> results)
    {
        for (int i = 0; i < sent.Count; i++)
        {
            sent[i].SetResult(QueueConversions.Of(results[i]));
        }
    }

    private async Task CreateAsync(CancellationToken ct)
    {
        foreach (string warning in await _plan.CreateAsync(_client, ct).OffContext())
        {
            Log.QueueWarning(_log, _group, _topic, ForeignText.Printable(warning));
        }
    }

    private async Task LoopAsync(CancellationToken stopping, CancellationToken cancelled, CancellationToken abandoned)
    {
        for (Task poll = Task.CompletedTask; !abandoned.IsCancellationRequested;)
        {
            // A poll fills slots until it ends, so its state is read before theirs.
            (bool isPolling, bool isStopping) = (!poll.IsCompleted, stopping.IsCancellationRequested);
            await (isPolling ? Task.CompletedTask : poll).OffContext();
            (List<PendingSettlement> pending, int free, Task changed) = _slots.Drain();
            bool takes = free > 0 && !isPolling && !stopping.IsCancellationRequested;
            if (pending.Count > 0 && stopping.IsCancellationRequested && _isInLongPoll)
            {
                _isInLongPoll = false;
                await Task.Delay(CancelNotice, _clock, abandoned).EndOffContext();
            }
            if (pending.Count > 0)
            {
                // A receive can wait for the fetch quota or for memory. A renewal must not.
                takes &= _failure is null && !pending.Exists(static p => p.Message.Action == ReceiptAction.Renew);
                Task call = takes ? ReceiveAsync(pending, free, TimeSpan.Zero, abandoned) : SettleAsync(pending, abandoned);
                call = TryAsync(call, pending);
                if (takes)
                {
                    poll = call;
                    await poll.WaitAsync(ReceivePatience, _clock, CancellationToken.None).EndOffContext();
                }
                else
                {
                    await call.OffContext();
                }
            }
            else if (takes)
            {
                poll = PollAsync(free, cancelled, stopping);
            }
            else if (isStopping && !isPolling && _slots.IsIdle)
            {
                return;
            }
            else
            {
                await (isPolling ? Task.WhenAny(changed, poll) : changed).WaitAsync(abandoned).EndOffContext();
            }
        }
    }

    private async Task PollAsync(int free, CancellationToken cancelled, CancellationToken stopping)
    {
        // After a failure it does not wait, so that the health check recovers at once. A stop does not cancel a call that is likely to bring
        // records, because they would lose a delivery.
        (TimeSpan wait, CancellationToken ct) =
            _failure is not null ? (TimeSpan.Zero, stopping) : _hasBacklog ? (TimeSpan.Zero, cancelled) : (PollTime, stopping);
        _isInLongPoll = wait > TimeSpan.Zero;
        if (await TryAsync(ReceiveAsync([], free, wait, ct), []).OffContext())
        {
            _isInLongPoll = false;
        }
        else
        {
            await Task.Delay(_backoff.Next(), _clock, stopping).EndOffContext();
        }
    }

    private async Task ReceiveAsync(List<PendingSettlement> pending, int free, TimeSpan wait, CancellationToken ct)
    {
        // A stop can cancel a call without settlements, whose records would then lose a delivery. So such a call does not take ahead.
        bool mayTakeAhead = pending.Count > 0 && !HasBatches;
        int ahead = mayTakeAhead ? _window.Size : 0;
        int max = (free * _slotRecords) + ahead;
        ReceiveRequest request = new() { Topic = _topic, Group = _group, MaxRecords = max, Settlements = { pending.ConvertAll(p => p.Message) } };
        long askedAt = _clock.GetTimestamp();
        ReceiveResponse response = await _client.Queues.ExchangeAsync(request, wait, _plan.LockDuration, ct).OffContext();
        // The clock of a test server can run ahead of this one.
        long lockedAt = Math.Min(_clock.GetTimestamp(), askedAt + (long)(response.WaitedMs / 1000.0 * _clock.TimestampFrequency));
        (_failure, _hasBacklog) = (null, response.Records.Count == max);
        _backoff.Reset();
        Complete(pending, response.Results);

        int repeated = response.Records.Count(static entry => entry.Deliveries > 1);
        int unused = _slots.Unused;
        if (mayTakeAhead)
        {
            _window.Follow(response, free, ahead, mayGrow: 2 * repeated <= unused);
        }
        if (response.Records.Count == 0)
        {
            return;
        }

        // A crash uses up a delivery of each waiting record. So only first deliveries may wait.
        List<SlotWork> work = Divide(response, free, lockedAt, repeated > 0);
        if (ahead > 0 && repeated > unused && response.GivesBack)
        {
            _deliveries.Refuse(work);
        }
        else
        {
            _deliveries.Run(work);
        }
    }

    private List<SlotWork> Divide(ReceiveResponse response, int free, long lockedAt, bool hasRepeated)
    {
        Guid topicId = response.TopicId.IsEmpty ? Guid.Empty : new(response.TopicId.Span, bigEndian: true);
        IEnumerable<ReceivedRecord> records = response.Records.Select(entry => QueueConversions.Of(_topic, entry) with { TopicId = topicId });
        records = HasBatches ? records.OrderBy(BatchOf) : hasRepeated ? records.OrderBy(static received => received.Deliveries == 1) : records;

        // In one slot, the records that cannot share a batch would wait for each other.
        int size = _plan.Handlers.HasSingles ? Math.Min(_slotRecords, (response.Records.Count + free - 1) / free) : _slotRecords;
        return [.. records.Chunk(size).Select(part => new SlotWork(part, response, lockedAt))];
    }

    // A queue's records have no order among each other, so those that can share a batch move together.
    private (bool, string?, string?) BatchOf(ReceivedRecord received) => (
        received.Deliveries > 1, received.Record.Headers.TextOf(RecordTypeAttribute.Header),
        _plan.Handlers.Shared.BatchHeader is { } name ? received.Record.Headers.TextOf(name) : null);

    private async Task SettleAsync(List<PendingSettlement> pending, CancellationToken ct)
    {
        SettleRequest request = new() { Topic = _topic, Group = _group, Settlements = { pending.ConvertAll(p => p.Message) } };
        Complete(pending, (await _client.Queues.SettleOnceAsync(request, ct).OffContext()).Results);
    }

    private async Task<bool> TryAsync(Task call, List<PendingSettlement> carried)
    {
        try
        {
            await call.OffContext();
            return true;
        }
        catch (StreamHouseException e)
        {
            // The next response may get lost too, and its records would lose a delivery.
            _window.Close();
            string cause = ForeignText.Printable(e.Message);
            if (Interlocked.Exchange(ref _failure, cause) != cause)
            {
                Log.CannotRead(_log, _group, _topic, cause);
            }
            carried.ForEach(settlement => settlement.SetResult(e));
        }
        catch (OperationCanceledException)
        {
            // The host stops. The locks of unsettled records run out.
        }
        return false;
    }
}
