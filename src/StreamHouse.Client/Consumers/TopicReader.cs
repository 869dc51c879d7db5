using System.Runtime.CompilerServices;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Consumers;

/// <summary>
/// Prefetches the partitions of one topic through one subscription. Each jump, pause or broken stream opens a new subscription after the last message
/// received, so no record is read twice or skipped.
/// </summary>
internal sealed class TopicReader : IAsyncDisposable
{
    private static readonly TimeSpan UnstableWaitMax = TimeSpan.FromSeconds(1);

    private readonly string _topic;
    private readonly PartitionCursors _cursors;
    private readonly IClientTransport _transport;
    private readonly StartResolver _resolver;
    private readonly ConsumerOptions _options;
    private readonly PrefetchQueue _queue;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly Backoff _backoff;
    private readonly Backoff _unstable;
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The partitions that have failed in this subscription. If it was the client that refused a message, the server still sends the next ones.
    private readonly HashSet<int> _broken = [];

    private Task _looking = Task.CompletedTask;
    private int? _failing;
    private ByteString? _boundId;
    private volatile bool _isClosing;

    public TopicReader(
        string topic, IClientTransport transport, Admin admin, ConsumerOptions options, PrefetchQueue queue, TimeProvider clock, Random random,
        ILogger log)
    {
        _topic = topic;
        _cursors = new PartitionCursors(topic) { TopicId = options.TopicId };
        _transport = transport;
        _options = options;
        _queue = queue;
        _clock = clock;
        _log = log;
        _backoff = new Backoff(options.Retry, random);
        _unstable = new Backoff(options.Retry, random);
        _resolver = new StartResolver(topic, admin, options);
    }

    /// <summary>The partitions and positions to read.</summary>
    public PartitionCursors Cursors => _cursors;

    /// <summary>Starts reading.</summary>
    public void Start() => _ = RunAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _isClosing = true;
        _cursors.TryAgain();
        await _finished.Task.OffContext();
        _cursors.Dispose();
    }

    private async Task RunAsync()
    {
        // Take the token first, because DisposeAsync sets the flag first. Otherwise the loop could take the token that follows the cancelled one.
        for (CancellationToken interrupt = _cursors.Interrupt; !_isClosing; interrupt = _cursors.Interrupt)
        {
            try
            {
                await ReadAsync(interrupt).OffContext();
            }
            catch (OperationCanceledException)
            {
                // What to read has changed: start over.
            }
            catch (Exception e)
            {
                await HandleAsync(UnexpectedErrors.Report(_log, $"reading {_topic}", e), interrupt).OffContext();
            }
        }
        await _looking.OffContext();
        _finished.TrySetResult();
    }

    // The wait also ends when what to read has changed.
    private async Task HandleAsync(StreamHouseException error, CancellationToken interrupt)
    {
        if (error.IsRetriable)
        {
            TimeSpan delay = DelayAfter(error);
            Log.Reconnecting(_log, _topic, delay.TotalMilliseconds, error.Message);
            await Task.Delay(delay, _clock, interrupt).EndOffContext();
            return;
        }
        _queue.Add(new Prefetched(_cursors, null, 0, 0, null, error.About(_topic)));

        // Waits until the user has received the error, assigns or seeks.
        await Task.Delay(Timeout.InfiniteTimeSpan, _clock, interrupt).EndOffContext();
    }

    private async Task ReadAsync(CancellationToken interrupt)
    {
        await LookForPartitionsAsync(interrupt).OffContext();
        using StreamEnd end = new(_clock, interrupt);
        if (await _resolver.ResolveAsync(_cursors.Unresolved(), _cursors.TryResolve, interrupt).OffContext())
        {
            _unstable.Reset();
        }
        else
        {
            // A transaction may still move the start of a partition. Read the others, and ask again soon.
            end.Plan(TimeSpan.FromTicks(Math.Min(_unstable.Next().Ticks, UnstableWaitMax.Ticks)));
        }
        if (NewRequest(out int changes) is not { } request)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, _clock, end.Token).OffContext();
            return;
        }
        IDeliveryStream stream = _transport.Subscribe(request);
        await using ConfiguredAsyncDisposable closing = stream.OffContext();
        _boundId = null;
        _broken.Clear();
        while (true)
        {
            await _queue.RoomAsync(end.Token).OffContext();
            Delivery delivery = await ReadOneAsync(stream, end).OffContext();
            if (!IsOfSameTopic(delivery, changes) || !Accept(delivery, changes, end) || IsOutdatedBySplit(delivery))
            {
                return;
            }
            await LookForPartitionsAsync(interrupt).OffContext();
        }
    }

    private async Task<Delivery> ReadOneAsync(IDeliveryStream stream, StreamEnd end)
    {
        try
        {
            return await stream.ReadAsync(end.Token).OffContext()
                ?? throw new StreamHouseException(StreamHouseErrorCode.Unavailable, "The server ended the subscription.", isRetriable: true);
        }
        catch (StreamHouseException) when (end.IsPlanned)
        {
            // The error of the last partition ends the stream, too.
            await Task.Delay(Timeout.InfiniteTimeSpan, _clock, end.Token).OffContext();
            throw;
        }
    }

    // Waits for the number of partitions only the first time. Later, reading continues meanwhile.
    private async ValueTask LookForPartitionsAsync(CancellationToken interrupt)
    {
        if (_cursors.MustLook(_options.MetadataAgeMax, _clock) is not { } look)
        {
            return;
        }
        if (look.IsFirst)
        {
            _cursors.AddMissing(await _resolver.PartitionsAsync(interrupt).OffContext(), look, _clock.GetTimestamp());
        }
        else if (_looking.IsCompleted)
        {
            _looking = LookAgainAsync(look, interrupt);
        }
    }

    private async Task LookAgainAsync(PartitionCursors.Look look, CancellationToken interrupt)
    {
        int partitions = 0;
        try
        {
            partitions = await _resolver.PartitionsAsync(interrupt).OffContext();
        }
        catch (OperationCanceledException)
        {
            return;
        }
        catch (Exception e)
        {
            // The servers may be able to send records all the same. Look again when the known number is too old the next time.
            UnexpectedErrors.Report(_log, $"looking for new partitions of {_topic}", e);
        }
        if (_cursors.AddMissing(partitions, look, _clock.GetTimestamp()))
        {
            _cursors.TryAgain();
        }
    }

    private SubscribeRequest? NewRequest(out int changes)
    {
        SubscribeRequest request = new()
        {
            Topic = _topic,
            TopicId = _options.TopicId,
            MaxBytes = _options.FetchBytesMax,
            HeartbeatMs = (int)_options.HeartbeatInterval.TotalMilliseconds,
        };
        changes = _cursors.Fill(request);
        return request.Partitions.Count > 0 ? request : null;
    }

    // The offsets of a deleted topic mean nothing in the next one of its name. Reading on from them would skip its first records.
    private bool IsOfSameTopic(Delivery delivery, int changes)
    {
        if (delivery.TopicId.IsEmpty || delivery.TopicId == _boundId)
        {
            return true;
        }
        _boundId = delivery.TopicId;
        bool startsOver = _options.OffsetReset != OffsetReset.Fail;
        if (_cursors.Bind(_boundId, changes, startsOver) is not { Count: > 0 } replaced)
        {
            return true;
        }
        delivery.Dispose();
        if (startsOver)
        {
            Log.Replaced(_log, _topic);
            return false;
        }
        foreach ((PartitionCursor cursor, int version, long from) in replaced)
        {
            string message = $"{_topic} was deleted and created again. Seek partition {cursor.Partition} to read the new topic.";
            StreamHouseException error = new(StreamHouseErrorCode.OffsetOutOfRange, message) { Topic = _topic, Partition = cursor.Partition };
            _queue.Add(new Prefetched(_cursors, cursor, version, from, null, error));
        }
        return false;
    }

    /// <returns>Whether the subscription still matches what to read.</returns>
    private bool Accept(Delivery delivery, int changes, StreamEnd end)
    {
        if (delivery.OtherHistories is { } histories)
        {
            _cursors.NoteHistories(histories, changes);
        }
        if (delivery.IsHeartbeat)
        {
            Succeed(null);
        }
        else
        {
            if ((delivery.Error ?? FindUnknownSplit(delivery) ?? (_options.CheckCrc ? Check(delivery) : null)) is { } error)
            {
                delivery.Dispose();
                _broken.Add(delivery.Partition);
                return Fail(delivery.Partition, changes, error, delivery.IsReplaced ? delivery.NextOffset : null, end);
            }
            if (_broken.Contains(delivery.Partition))
            {
                // This message would step over the refused records. The next subscription reads both.
                delivery.Dispose();
                return _cursors.IsCurrent(changes);
            }
            Succeed(delivery.Partition);
            if (delivery.Ancestors is { } ancestors && !_cursors.TryAdmit(delivery.Partition, ancestors))
            {
                delivery.Dispose();
                return false;
            }
            if (_cursors.TryTake(delivery.Partition, changes, delivery.NextOffset, delivery.History) is { } taken)
            {
                _queue.Add(new Prefetched(_cursors, taken.Cursor, taken.Version, taken.From, delivery, null));
                return true;
            }
        }
        delivery.Dispose();
        return _cursors.IsCurrent(changes);
    }

    // It reads only numbers, so the message may be with the user already.
    private bool IsOutdatedBySplit(Delivery delivery) =>
        (delivery.SplitPartitions > 0 && _cursors.AddChildren(delivery.SplitPartitions, _clock.GetTimestamp()))
        || _cursors.Frees(delivery.Partition, delivery.NextOffset);

    private StreamHouseException? FindUnknownSplit(Delivery delivery) => delivery.Ancestors?.Any(static a => a.SplitOffset < 0) == true
        ? new(StreamHouseErrorCode.Overloaded, $"The server lacks the split offset of {_topic}/{delivery.Partition}.", isRetriable: true)
        : null;

    // The records of a partition do not show that another one has recovered, but a heartbeat does.
    private void Succeed(int? partition)
    {
        if (partition is null || _failing is null || _failing == partition)
        {
            _failing = null;
            _backoff.Reset();
        }
    }

    /// <returns>Whether to keep the subscription for the other partitions until it is time to retry this one.</returns>
    private bool Fail(int partition, int changes, StreamHouseException error, long? replacedFrom, StreamEnd end)
    {
        if (error is { Code: StreamHouseErrorCode.UnknownTopic, IsRetriable: false })
        {
            // The whole topic has failed. An idle partition would be left out if the user reads on in a new topic of this name.
            throw error;
        }
        ConsumerStart? reset = error.Code != StreamHouseErrorCode.OffsetOutOfRange ? null : _options.OffsetReset switch
        {
            OffsetReset.Earliest => ConsumerStart.Earliest,
            OffsetReset.Latest => ConsumerStart.Latest,
            _ => null,
        };

        // The records that have replaced those of a lost history are all new to the user.
        PartitionCursors.Taken? taken = reset is not null && replacedFrom is { } from
            ? _cursors.TryRestore(partition, changes, from)
            : _cursors.TryFail(partition, changes, reset, rests: reset is null && !error.IsRetriable);
        if (taken is not { } failed)
        {
            return false;
        }
        if (reset is not null && replacedFrom is { } common)
        {
            Log.Restored(_log, _topic, partition, failed.From, common);
        }
        else if (reset is not null)
        {
            Log.Reset(_log, _topic, partition, failed.From, _options.OffsetReset);
        }
        else if (!error.IsRetriable)
        {
            _queue.Add(new Prefetched(_cursors, failed.Cursor, failed.Version, failed.From, null, error));
            return false;
        }
        _failing = partition;
        if (!end.IsPlanned)
        {
            TimeSpan delay = DelayAfter(error);
            Log.Reconnecting(_log, _topic, delay.TotalMilliseconds, error.Message);
            end.Plan(delay);
        }
        return true;
    }

    private StreamHouseException? Check(Delivery delivery) =>
        BatchCheck.FindDamage(new TopicPartition(_topic, delivery.Partition), delivery.Batches.Span, delivery.NextOffset);

    private TimeSpan DelayAfter(StreamHouseException error) => _backoff.SkipsWait(error.Server is not null) ? TimeSpan.Zero : _backoff.Next();
}
