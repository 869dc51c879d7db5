using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>Administers work queues, and receives their records. A service usually needs only <c>AddQueue</c>. Thread-safe.</summary>
public sealed class QueueClient
{
    /// <summary>The header that schedules a record: milliseconds since 1970, as text.</summary>
    public const string DeliverAtHeader = "streamhouse.deliver-at";

    internal QueueClient(RetryingCaller caller) => Caller = caller;

    internal RetryingCaller Caller { get; }

    /// <summary>Creates a queue unless it exists, and sets its group's settings. A new group begins at the first record.</summary>
    public Task<QueueInfo> CreateAsync(
        string topic, string group, IReadOnlyDictionary<string, string>? settings = null, CancellationToken ct = default) =>
        CreateAsync(new CreateQueueRequest { Topic = topic, Group = group, Settings = { settings?.ToDictionary() ?? [] } }, ct);

    /// <summary>Lists queues, ordered by group and topic. Null matches all.</summary>
    public async Task<IReadOnlyList<QueueInfo>> ListAsync(string? topic = null, string? group = null, CancellationToken ct = default)
    {
        ListQueuesRequest request = topic is null ? new() : new() { Topic = topic };
        if (group is not null)
        {
            request.Group = group;
        }
        ListQueuesResponse response = await Caller.CallAsync(QueueService.ListQueues, request, isRepeatable: true, ct).OffContext();
        return [.. response.Queues.Select(QueueConversions.Of)];
    }

    /// <summary>Describes a queue, or throws <see cref="StreamHouseErrorCode.UnknownQueue"/>.</summary>
    public async Task<QueueInfo> DescribeAsync(string topic, string group, CancellationToken ct = default) => QueueConversions.Of(
        await Caller.CallAsync(QueueService.DescribeQueue, new() { Topic = topic, Group = group }, isRepeatable: true, ct).OffContext());

    /// <summary>
    /// Takes up to <paramref name="max"/> records, and locks them. It waits up to <paramref name="wait"/> for the first, and the server allows a
    /// minute by default. It makes one attempt, because a lost response uses up a delivery.
    /// </summary>
    public async Task<IReadOnlyList<ReceivedRecord>> ReceiveAsync(
        string topic, string group, int max = 1, TimeSpan wait = default, TimeSpan? lockDuration = null, CancellationToken ct = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(max, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        ReceiveResponse response = await ExchangeAsync(new() { Topic = topic, Group = group, MaxRecords = max }, wait, lockDuration, ct).OffContext();
        return [.. response.Records.Select(entry => QueueConversions.Of(topic, entry))];
    }

    /// <summary>Finishes records. A repetition succeeds. Each receipt gets its own result.</summary>
    public Task<IReadOnlyList<ReceiptResult>> AcknowledgeAsync(
        string topic, string group, IEnumerable<string> receipts, CancellationToken ct = default) =>
        SettleAsync(topic, group, receipts, ReceiptAction.Acknowledge, null, ct);

    /// <summary>Returns records to the queue, after the group's backoff or the given delay.</summary>
    public Task<IReadOnlyList<ReceiptResult>> ReleaseAsync(
        string topic, string group, IEnumerable<string> receipts, TimeSpan? delay = null, CancellationToken ct = default) =>
        SettleAsync(topic, group, receipts, ReceiptAction.Release, delay, ct);

    /// <summary>Makes records dead.</summary>
    public Task<IReadOnlyList<ReceiptResult>> RejectAsync(
        string topic, string group, IEnumerable<string> receipts, CancellationToken ct = default) =>
        SettleAsync(topic, group, receipts, ReceiptAction.Reject, null, ct);

    /// <summary>Starts the locks of records anew, for their last duration or the given one.</summary>
    public Task<IReadOnlyList<ReceiptResult>> RenewAsync(
        string topic, string group, IEnumerable<string> receipts, TimeSpan? lockDuration = null, CancellationToken ct = default) =>
        SettleAsync(topic, group, receipts, ReceiptAction.Renew, lockDuration, ct);

    /// <summary>
    /// Makes dead and expired records ready again, and returns their number. Null matches all. Offsets are inclusive, and need a partition.
    /// </summary>
    public Task<long> RedriveAsync(
        string topic, string group, int? partition = null, long? firstOffset = null, long? lastOffset = null, CancellationToken ct = default) =>
        RedrivePreviewedAsync(topic, group, partition, firstOffset, lastOffset, deadMax: null, ct);

    /// <summary>Refuses if the partitions have more dead and expired records than a preview has counted. Null accepts any number.</summary>
    internal async Task<long> RedrivePreviewedAsync(
        string topic, string group, int? partition, long? firstOffset, long? lastOffset, long? deadMax, CancellationToken ct)
    {
        RedriveQueueRequest request = partition is { } number ? new() { Partition = number } : new();
        (request.Topic, request.Group) = (topic, group);
        if ((firstOffset ?? lastOffset) is not null)
        {
            (request.FirstOffset, request.LastOffset) = (firstOffset ?? 0, lastOffset ?? long.MaxValue);
        }
        if (deadMax is { } max)
        {
            request.RecordsMax = max;
        }
        return (await Caller.CallAsync(QueueService.RedriveQueue, request, isRepeatable: false, ct).OffContext()).Records;
    }

    /// <summary>Forgets dead and expired records, and returns their number. Their letters stay. It chooses like <see cref="RedriveAsync"/>.</summary>
    public Task<long> DiscardAsync(
        string topic, string group, int? partition = null, long? firstOffset = null, long? lastOffset = null, CancellationToken ct = default) =>
        DiscardPreviewedAsync(topic, group, partition, firstOffset, lastOffset, deadMax: null, ct);

    /// <summary>Refuses if the partitions have more dead and expired records than a preview has counted. Null accepts any number.</summary>
    internal async Task<long> DiscardPreviewedAsync(
        string topic, string group, int? partition, long? firstOffset, long? lastOffset, long? deadMax, CancellationToken ct)
    {
        DiscardDeadRecordsRequest request = partition is { } number ? new() { Partition = number } : new();
        (request.Topic, request.Group) = (topic, group);
        if ((firstOffset ?? lastOffset) is not null)
        {
            (request.FirstOffset, request.LastOffset) = (firstOffset ?? 0, lastOffset ?? long.MaxValue);
        }
        if (deadMax is { } max)
        {
            request.RecordsMax = max;
        }
        return (await Caller.CallAsync(QueueService.DiscardDeadRecords, request, isRepeatable: false, ct).OffContext()).Records;
    }

    /// <summary>Starts a queue or one partition anew, without locks, counts or dead records. An offset needs a partition.</summary>
    public async Task<QueueInfo> ResetAsync(string topic, string group, ResetPosition position, int? partition = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(position);
        ResetQueueRequest request = position.Kind switch
        {
            PreviewResetRequest.Types.Target.Earliest => new() { TimestampMs = -2 },
            PreviewResetRequest.Types.Target.Latest => new() { TimestampMs = -1 },
            PreviewResetRequest.Types.Target.Time => new() { TimestampMs = Math.Max(0, position.Value) },
            PreviewResetRequest.Types.Target.Offset => new() { Offset = position.Value },
            _ => throw new ArgumentException("A queue has no single offset to shift. Name an offset or a time.", nameof(position)),
        };
        (request.Topic, request.Group) = (topic, group);
        if (partition is { } number)
        {
            request.Partition = number;
        }
        return QueueConversions.Of(await Caller.CallAsync(QueueService.ResetQueue, request, isRepeatable: false, ct).OffContext());
    }

    /// <summary>Deletes a queue. A group's last queue takes the group and its queue settings along. The topic keeps its records.</summary>
    public Task DeleteAsync(string topic, string group, CancellationToken ct = default) =>
        Caller.CallAsync(QueueService.DeleteQueue, new() { Topic = topic, Group = group }, isRepeatable: false, ct);

    internal async Task<QueueInfo> CreateAsync(CreateQueueRequest request, CancellationToken ct) =>
        QueueConversions.Of(await Caller.CallAsync(QueueService.CreateQueue, request, isRepeatable: true, ct).OffContext());

    internal Task<ReceiveResponse> ExchangeAsync(ReceiveRequest request, TimeSpan wait, TimeSpan? lockDuration, CancellationToken ct)
    {
        request.MaxWaitMs = (int)Math.Min(wait.TotalMilliseconds, TimeSpan.MillisecondsPerHour);
        if (lockDuration is { } duration)
        {
            request.LockMs = (long)duration.TotalMilliseconds;
        }
        return Caller.PollAsync(QueueService.Receive, request, TimeSpan.FromMilliseconds(request.MaxWaitMs), ct);
    }

    internal Task<SettleResponse> SettleOnceAsync(SettleRequest request, CancellationToken ct) => Caller.CallOnceAsync(QueueService.Settle, request, ct);

    private async Task<IReadOnlyList<ReceiptResult>> SettleAsync(
        string topic, string group, IEnumerable<string> receipts, ReceiptAction action, TimeSpan? time, CancellationToken ct)
    {
        SettleRequest request = new() { Topic = topic, Group = group, Settlements = { receipts.Select(r => QueueConversions.Of(r, action, time)) } };
        bool isRepeatable = action is ReceiptAction.Acknowledge or ReceiptAction.Renew;
        SettleResponse response = await Caller.CallAsync(QueueService.Settle, request, isRepeatable, ct).OffContext();
        return [.. request.Settlements.Zip(response.Results, static (sent, result) => new ReceiptResult(sent.Receipt, QueueConversions.Of(result)))];
    }
}
