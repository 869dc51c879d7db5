using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Consumers;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Groups;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using CommitTransactionOffsetsRequest = StreamHouse.Rpc.V1.CommitTransactionOffsetsRequest;

namespace StreamHouse.Client;

/// <summary>
/// Reads the records of each partition in order and exactly once, even when connections break or the server restarts. <see cref="Assign"/> chooses
/// partitions by hand; <see cref="Subscribe"/> lets the consumer group assign them. Enumerate the consumer for single records, or
/// <see cref="ReadBatchesAsync"/> for speed. Only one enumeration may run at a time; every other method is thread-safe.
/// </summary>
public sealed class Consumer : IConsumer, IDisposable
{
    private readonly Lock _gate = new();
    private readonly DeliveryGate _hand = new();
    private readonly AsyncLock _committing = new();
    private readonly IClientTransport _transport;
    private readonly Admin _admin;
    private readonly ConsumerOptions _options;
    private readonly TopicReaders _readers;
    private readonly PrefetchQueue _queue;
    private readonly RecordBatchReader _batchReader;
    private readonly TimeProvider _clock;
    private readonly Random _random;
    private readonly ILogger _log;

    // Decoded records of the current message that the user has not read yet.
    private readonly Queue<ConsumedRecord> _unread = new();
    private Prefetched? _unreadOf;
    private volatile GroupMember? _member;
    private bool _isAssigned;
    private int _isReading;
    private bool _isClosed;

    internal Consumer(IClientTransport transport, Admin admin, ConsumerOptions options, TimeProvider clock, Random random, ILogger log)
    {
        options.Validate();
        _transport = transport;
        _admin = admin;
        _options = options;
        _clock = clock;
        _random = random;
        _log = log;
        _queue = new PrefetchQueue(options.PrefetchBytesMax);
        _batchReader = new RecordBatchReader(options.DecompressedBytesMax);
        _readers = new TopicReaders(transport, admin, options, _queue, clock, random, log);
    }

    /// <inheritdoc/>
    public long PrefetchedBytes => _queue.Bytes;

    /// <inheritdoc/>
    public IReadOnlyList<TopicPartition> Assignment => _readers.Given;

    /// <inheritdoc/>
    public string? MemberId => _member?.MemberId;

    /// <inheritdoc/>
    public IRecordSerializer Serializer { get; internal init; } = JsonRecordSerializer.Default;

    /// <summary>The client's registry. It tells which serializer a record with a schema id needs.</summary>
    internal SchemaAdmin? Schemas { get; init; }

    /// <summary>Holds back the next batch while handlers are behind. The member stays in its group meanwhile, and can release partitions.</summary>
    internal Func<CancellationToken, Task>? WaitForRoom { get; set; }

    /// <inheritdoc/>
    public void Subscribe(IReadOnlyCollection<string> topics, IRebalanceListener? listener = null)
    {
        ArgumentNullException.ThrowIfNull(topics);
        ArgumentOutOfRangeException.ThrowIfZero(topics.Count, nameof(topics));
        string group = GroupTo("subscribe");
        string[] distinct = [.. topics.Distinct(StringComparer.Ordinal)];
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            if (_isAssigned)
            {
                throw new InvalidOperationException("This consumer reads partitions assigned by hand. Use another one to subscribe.");
            }
            if (_member is { } already)
            {
                already.Subscribe(distinct, listener);
                return;
            }
            _member = new GroupMember(group, _transport, _admin, _options, _readers, _hand, _clock, _random, _log);
        }
        _member.Subscribe(distinct, listener);
        _member.Start();
    }

    /// <inheritdoc/>
    public void Assign(string topic, ConsumerStart start, IReadOnlyCollection<int>? partitions = null)
    {
        ArgumentNullException.ThrowIfNull(topic);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, this);
            if (_member is not null)
            {
                throw new InvalidOperationException("This consumer has subscribed, so its group assigns partitions. Use another to assign by hand.");
            }
            _isAssigned = true;
        }
        _readers.Change(topic, cursors => cursors.Assign(start, partitions));
    }

    /// <inheritdoc/>
    public void Seek(string topic, int partition, ConsumerStart start)
    {
        if (!CursorsOf(topic).TrySeek(partition, start, mayAdd: _member is null))
        {
            throw new InvalidOperationException($"{topic}/{partition} is not assigned to this consumer.");
        }
    }

    /// <inheritdoc/>
    public void Pause(string topic, IReadOnlyCollection<int>? partitions = null) => CursorsOf(topic).SetPaused(partitions, isPaused: true);

    /// <inheritdoc/>
    public void Resume(string topic, IReadOnlyCollection<int>? partitions = null) => CursorsOf(topic).SetPaused(partitions, isPaused: false);

    /// <inheritdoc/>
    public long? Position(string topic, int partition) => _readers.Find(topic)?.Position(partition);

    /// <inheritdoc/>
    public async Task CommitAsync(CancellationToken ct = default)
    {
        string group = GroupTo("commit");
        if (_member is { } member)
        {
            await member.CommitAsync(ct).OffContext();
            return;
        }

        // One commit at a time. Otherwise the server could store the older positions last.
        using AsyncLock.Scope turn = await _committing.EnterScopeAsync(ct).OffContext();
        List<OffsetToCommit> offsets = [];
        _readers.Uncommitted(doneOnly: false, offsets);
        if (offsets.Count == 0)
        {
            return;
        }
        await _admin.CommitAsync(group, offsets.Select(offset => offset.ToMessage()), ct).OffContext();
        offsets.ForEach(offset => offset.OnCommitted(offset.Offset));
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<ConsumedBatch> ReadBatchesAsync([EnumeratorCancellation] CancellationToken ct = default)
    {
        Enter();
        try
        {
            if (_unreadOf is { } left)
            {
                // The user read part of this message record by record: fetch the rest again as a batch.
                ForgetUnread();
                left.Cursors!.Rewind(left.Cursor!);
            }
            while (true)
            {
                if (WaitForRoom?.Invoke(ct) is { IsCompletedSuccessfully: false } room)
                {
                    _hand.SetAsking(true);
                    await room.OffContext();
                    _hand.SetAsking(false);
                }
                Prefetched item = await NextAsync(ct).OffContext();
                PartitionCursors cursors = item.Cursors!;
                bool isInHand = false;
                try
                {
                    await _hand.Lock.EnterAsync(ct).OffContext();
                    isInHand = true;
                    if (cursors.TryAdvance(item.Cursor!, item.Version, item.Delivery!.NextOffset))
                    {
                        _hand.OnHanded();
                        ClientMetrics.Consumed(cursors.Topic, item.Cursor!.Partition, _options.Group, item.CountRecords());
                        yield return new ConsumedBatch(cursors.Topic, item, _batchReader);

                        // The user requested the next batch, so this one is processed.
                        cursors.Finish(item.Cursor!, item.Delivery.NextOffset);
                    }
                }
                finally
                {
                    if (isInHand)
                    {
                        _hand.Lock.Exit();
                    }
                    item.Delivery!.Dispose();
                    _queue.Release(item);
                    if (!isInHand)
                    {
                        // Cancelled before the batch was returned: fetch it again.
                        cursors.Rewind(item.Cursor!);
                    }
                }
            }
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Returns records one by one, each with its own memory. Each record moves the position. See <see cref="ReadBatchesAsync"/>.</summary>
    public async IAsyncEnumerator<ConsumedRecord> GetAsyncEnumerator(CancellationToken cancellationToken = default)
    {
        Enter();
        try
        {
            while (true)
            {
                while (_unread.TryPeek(out ConsumedRecord? record))
                {
                    await _hand.Lock.EnterAsync(cancellationToken).OffContext();
                    try
                    {
                        Prefetched of = _unreadOf!;
                        _unread.Dequeue();
                        long next = _unread.Count == 0 ? of.Delivery!.NextOffset : record.Offset + 1;
                        if (!of.Cursors!.TryAdvance(of.Cursor!, of.Version, next))
                        {
                            ForgetUnread();
                            break;
                        }
                        if (_unread.Count == 0)
                        {
                            _unreadOf = null;
                        }
                        _hand.OnHanded();
                        ClientMetrics.Consumed(record.Topic, record.Partition, _options.Group, 1);
                        yield return record;
                        of.Cursors.Finish(of.Cursor!, next);
                    }
                    finally
                    {
                        _hand.Lock.Exit();
                    }
                }
                await FillUnreadAsync(cancellationToken).OffContext();
            }
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>
    /// Stops reading. A group member commits processed records if <see cref="GroupMemberOptions.AutoCommit"/> is true, releases its partitions and
    /// leaves the group. Other consumers do not commit.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        GroupMember? member;
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }
            _isClosed = true;
            member = _member;
        }
        if (member is not null)
        {
            await member.DisposeAsync().OffContext();
        }
        await _readers.DisposeAsync().OffContext();
        _queue.Complete();
        if (Interlocked.Exchange(ref _isReading, 1) == 0)
        {
            _batchReader.Dispose();
        }
    }

    /// <summary>Ends the consumer like <see cref="DisposeAsync"/>, but blocks the thread.</summary>
    public void Dispose() => BlockingDispose.Run(this);

    /// <summary>Says that the user needs no more records of a partition. Its children then stop waiting for it.</summary>
    internal void Abandon(string topic, int partition) => CursorsOf(topic).Abandon(partition);

    /// <summary>Commits the records that a member has processed. Unlike <see cref="CommitAsync"/>, it leaves out the current batch.</summary>
    internal Task CommitProcessedAsync(CancellationToken ct) => _member?.CommitProcessedAsync(ct) ?? Task.CompletedTask;

    /// <summary>Creates the request that adds the positions of all partitions to a transaction.</summary>
    /// <param name="onCommitted">Receives the action to run if the transaction commits.</param>
    internal CommitTransactionOffsetsRequest CollectOffsets(List<Action> onCommitted)
    {
        CommitTransactionOffsetsRequest request = new() { Group = GroupTo("commit") };
        if (_member is { } member)
        {
            request.Member = !_options.Membership.AutoCommit ? member.Identify() : throw new InvalidOperationException(
                $"Set {nameof(GroupMemberOptions.AutoCommit)} to false. Automatic commits would include the records of aborted transactions.");
        }
        List<OffsetToCommit> offsets = [];
        _readers.Uncommitted(doneOnly: false, offsets);
        foreach (OffsetToCommit offset in offsets)
        {
            request.Offsets.Add(offset.ToMessage());
            onCommitted.Add(() => offset.OnCommitted(offset.Offset));
        }
        return request;
    }

    private async Task FillUnreadAsync(CancellationToken ct)
    {
        Prefetched item = await NextAsync(ct).OffContext();
        try
        {
            ConsumedBatch batch = new(item.Cursors!.Topic, item, _batchReader);
            foreach (ref readonly Record record in batch)
            {
                _unread.Enqueue(new ConsumedRecord(batch.Topic, batch.Partition, record));
            }
            _unreadOf = _unread.Count > 0 ? item : null;
            if (_unread.Count == 0 && item.Cursors.TryAdvance(item.Cursor!, item.Version, item.Delivery!.NextOffset))
            {
                // Only markers or aborted records were here. Automatic commits must move past them, too.
                item.Cursors.Finish(item.Cursor!, item.Delivery.NextOffset);
            }
        }
        catch
        {
            ForgetUnread();

            // The next message must not step over these records.
            item.Cursors!.Rest(item.Cursor!, item.Version);
            throw;
        }
        finally
        {
            item.Delivery!.Dispose();
            _queue.Release(item);
        }
    }

    /// <summary>Returns the next message, or throws the failure that comes first.</summary>
    private async ValueTask<Prefetched> NextAsync(CancellationToken ct)
    {
        long started = _clock.GetTimestamp();
        while (true)
        {
            // Before taking a message: a cancelled enumeration must leave it for the next one.
            ct.ThrowIfCancellationRequested();
            if (!_queue.TryTake(out Prefetched? item))
            {
                await WaitAsync(ct).OffContext();
                continue;
            }
            if (item.Error is not { } error)
            {
                TimeSpan wait = _clock.GetElapsedTime(started);
                ClientMetrics.Took("receive", item.Cursors!.Topic, _options.Group, wait, error: null);
                if (ClientSpans.AreOn)
                {
                    ClientSpans.Received(item.Cursors.Topic, item.Cursor!.Partition, _options.Group, item.CountRecords(), wait);
                }
                return item;
            }
            if (item.Cursors is null)
            {
                _member?.TryAgain();
            }
            else if (item.Cursor is null)
            {
                item.Cursors.TryAgain();
            }
            else if (!item.Cursor.IsFailed)
            {
                // The user has moved the partition since it failed.
                continue;
            }
            throw error;
        }
    }

    private async ValueTask WaitAsync(CancellationToken ct)
    {
        _hand.SetAsking(true);
        try
        {
            ObjectDisposedException.ThrowIf(!await _queue.WaitAsync(ct).OffContext(), this);
        }
        finally
        {
            _hand.SetAsking(false);
        }
    }

    private void ForgetUnread()
    {
        _unread.Clear();
        _unreadOf = null;
    }

    private void Enter()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (Interlocked.Exchange(ref _isReading, 1) != 0)
        {
            throw new InvalidOperationException("The consumer is already being enumerated. Only one enumeration may run at a time.");
        }
    }

    private void Leave() => Volatile.Write(ref _isReading, 0);

    private string GroupTo(string verb) =>
        _options.Group ?? throw new InvalidOperationException($"Set {nameof(ConsumerOptions)}.{nameof(ConsumerOptions.Group)} to {verb}.");

    private PartitionCursors CursorsOf(string topic)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        return _readers.Find(topic) ?? throw new InvalidOperationException($"{topic} is not assigned to this consumer.");
    }
}
