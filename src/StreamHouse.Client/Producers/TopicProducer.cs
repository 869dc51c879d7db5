using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.Records.Partitioning;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Producers;

/// <summary>
/// Distributes the records of one topic over its partitions. Records wait in a line while topic metadata is missing or the buffer is full. Later
/// records queue behind them, which preserves the call order.
/// </summary>
internal sealed partial class TopicProducer(ProducerCore core, string name)
{
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<PendingRecord> _line = new();
    private readonly StickyPartition _sticky = new(core.PreferredZone, core.Random);

    // Never shrinks, even if the topic does. A new producer for a partition would repeat its sequences, and the server would drop its records.
    private PartitionProducer[] _partitions = [];
    private volatile int _count;
    private volatile KeyHash _hash;
    private ByteString? _id;
    private int _refreshes;
    private long _refreshedAt;
    private bool _isDraining;
    private bool _isResolved;

    // Whether the topic is known and the line is empty.
    private volatile bool _isOpen;
    private bool _isRefreshing;

    /// <summary>The topic's name.</summary>
    public string Name { get; } = name;

    public SendRounds Rounds { get; } = new(core.Clock, core.Closing);

    /// <summary>Appends a record if that is possible without waiting. Its bytes are copied.</summary>
    public bool TryAppend(in NewRecord record, int? partition)
    {
        int routing = _routing;
        if (!_isOpen || (routing & 1) == 1 || !TryChoose(record, partition, out int chosen, out bool isSticky)
            || !core.Budget.TryTake(record.ChargedBytes))
        {
            return false;
        }
        if (TryAppend(record, partition, chosen, isSticky, routing))
        {
            return true;
        }
        core.Budget.Release(record.ChargedBytes);
        return false;
    }

    /// <summary>Adds a copy of a record to the line.</summary>
    public PendingRecord Enqueue(in NewRecord record, int? partition, CancellationToken ct)
    {
        PendingRecord pending = new(Name, record, partition, core.Clock.GetTimestamp(), ct) { Transaction = core.Transaction };
        lock (_gate)
        {
            _isOpen = false;
            _line.Enqueue(pending);
            if (_isDraining)
            {
                return pending;
            }
            _isDraining = true;
        }
        _ = DrainAsync();
        return pending;
    }

    /// <summary>Completes when the records now in the line are in batches or have failed.</summary>
    public async Task LineAsync()
    {
        PendingRecord[] waiting;
        lock (_gate)
        {
            waiting = [.. _line];
        }

        // Wait for each of them: the last one may be withdrawn while earlier ones still wait.
        foreach (PendingRecord record in waiting)
        {
            // The record's sender receives the error.
            await record.Appended.EndOffContext();
        }
    }

    /// <summary>Sends all buffered records without lingering, and lists the unfinished batches.</summary>
    public void Flush(List<Task> outstanding)
    {
        FlushPartitions(outstanding);

        // This comes second. A rerouting may have taken batches from a partition before it was asked.
        outstanding.Add(_rerouted);
    }

    /// <summary>Checks whether a partition that the server reported as unknown is really gone. Without retries.</summary>
    public async Task<bool> IsGoneAsync(int partition)
    {
        try
        {
            return await RefreshAsync(core.Options.RequestTimeout).OffContext() <= partition;
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            // The next record looks the topic up again, because it may be recreated.
            lock (_gate)
            {
                _isResolved = false;
                _isOpen = false;
            }
            return true;
        }
    }

    private bool TryChoose(in NewRecord record, int? partition, out int chosen, out bool isSticky)
    {
        // Read this first: a refresh adds partitions before it chooses one of them.
        int sticky = _sticky.Current;
        int partitions = _count;
        isSticky = partition is null && record.Key.IsNull;
        chosen = partition ?? (isSticky ? sticky : KeyPartitioner.PartitionOf(record.Key.Span, partitions, _hash));
        return (uint)chosen < (uint)partitions;
    }

    private bool TryAppend(in NewRecord record, int? partition, int chosen, bool isSticky, int routing)
    {
        PartitionProducer target = Volatile.Read(ref _partitions)[chosen];
        bool closed;
        bool isAppended = partition is null || record.Key.IsNull
            ? target.TryAppend(record, routing, out closed)
            : target.TryAppend(record with { IsPlaced = true }, routing, out closed);
        bool hasSentRound = Rounds.NoteRecord();
        if (closed || hasSentRound)
        {
            // A round sends the batch of the keyless records, whichever record begins it.
            OnBatchClosed(isSticky || hasSentRound);
        }
        return isAppended;
    }

    private void FlushPartitions(List<Task> outstanding)
    {
        foreach (PartitionProducer partition in Volatile.Read(ref _partitions))
        {
            partition.Flush(outstanding);
        }
    }

    private void OnBatchClosed(bool isSticky)
    {
        if (isSticky)
        {
            _sticky.Move();
        }
        if (!_isRefreshing && core.Clock.GetElapsedTime(Volatile.Read(ref _refreshedAt)) >= core.Options.MetadataAgeMax)
        {
            _ = RefreshQuietlyAsync();
        }
    }

    private async Task DrainAsync()
    {
        while (TryPeek(out PendingRecord? record))
        {
            if (!_isResolved)
            {
                await ResolveAsync().OffContext();
                continue;
            }
            try
            {
                await core.Budget.TakeAsync(record.ChargedBytes, record.Cancellation).OffContext();
                if (!record.TryClaim())
                {
                    core.Budget.Release(record.ChargedBytes);
                }
                else if (await TryAppendAsync(record).OffContext() is { } refusal)
                {
                    core.Budget.Release(record.ChargedBytes);
                    record.SetFailed(refusal);
                }
                else
                {
                    record.SetAppended();
                }
            }
            catch (Exception e)
            {
                record.Fail(e as OperationCanceledException ?? (Exception)Unexpected(e));
            }
            Dequeue();
        }
    }

    private async Task<StreamHouseException?> TryAppendAsync(PendingRecord record)
    {
        if (record.Partition >= _count)
        {
            try
            {
                await RefreshAsync(core.Options.RequestTimeout).OffContext();
            }
            catch (StreamHouseException e)
            {
                return e;
            }
        }
        for (int routing = _routing; ; routing = _routing)
        {
            if ((routing & 1) == 1)
            {
                await _reopened.OffContext();
                continue;
            }
            NewRecord content = record.Record;
            if (!TryChoose(content, record.Partition, out int chosen, out bool isSticky))
            {
                return new StreamHouseException(
                    new TopicPartition(Name, chosen), StreamHouseErrorCode.UnknownPartition,
                    $"{Name} has no partition {chosen}. Its partitions are 0 to {_count - 1}.");
            }
            if (TryAppend(content, record.Partition, chosen, isSticky, routing))
            {
                return null;
            }
        }
    }

    private bool TryPeek([NotNullWhen(true)] out PendingRecord? record)
    {
        lock (_gate)
        {
            if (_line.TryPeek(out record))
            {
                return true;
            }
            _isDraining = false;
            _isOpen = _isResolved;
            return false;
        }
    }

    private void Dequeue()
    {
        lock (_gate)
        {
            _line.Dequeue();
        }
    }

    private int CountLine()
    {
        lock (_gate)
        {
            return _line.Count;
        }
    }

    private void FailLine(StreamHouseException error, int recordsMax = int.MaxValue)
    {
        lock (_gate)
        {
            while (recordsMax-- > 0 && _line.TryDequeue(out PendingRecord? record))
            {
                record.Fail(error);
            }
        }
    }

    /// <summary>Looks up the topic. Returns when it is known, when it was refused, or when no record is left in the line.</summary>
    private async Task ResolveAsync()
    {
        Backoff backoff = core.NewBackoff();
        StreamHouseException? last = null;
        while (Remaining() is { } remaining)
        {
            int asking = CountLine();
            try
            {
                await RefreshAsync(remaining < core.Options.RequestTimeout ? remaining : core.Options.RequestTimeout).OffContext();

                // A split leaves the lookup to a rerouting.
                await _reopened.OffContext();
                return;
            }
            catch (StreamHouseException e) when (e.IsRetriable)
            {
                // The last attempt has little time, so its timeout says less than the failure before it.
                last = last is null || e.Code != StreamHouseErrorCode.TimedOut ? e : last;
                ExpireLine(last);
            }
            catch (StreamHouseException e)
            {
                // The topic or a right may have been created after this lookup, so later records get their own.
                FailLine(e, asking);
                return;
            }
            catch (OperationCanceledException)
            {
                FailLine(new StreamHouseException(StreamHouseErrorCode.ShuttingDown, "The producer was closed."));
                return;
            }
            catch (Exception e)
            {
                FailLine(Unexpected(e));
                return;
            }
            TimeSpan wait = backoff.Next();
            if (Remaining() is { } left)
            {
                await Task.Delay(wait < left ? wait : left, core.Clock, CancellationToken.None).OffContext();
            }
        }
    }

    private StreamHouseException Unexpected(Exception e) => UnexpectedErrors.Report(core.Logger, $"preparing records for {Name}", e);

    /// <summary>The time left to deliver the oldest record in the line, at least 1 ms. Null if the line is empty.</summary>
    private TimeSpan? Remaining()
    {
        lock (_gate)
        {
            if (!_line.TryPeek(out PendingRecord? oldest))
            {
                return null;
            }
            TimeSpan remaining = core.Options.DeliveryTimeout - core.Clock.GetElapsedTime(oldest.CreatedAt);
            return remaining > Shortest ? remaining : Shortest;
        }
    }

    private void ExpireLine(StreamHouseException error)
    {
        lock (_gate)
        {
            while (_line.TryPeek(out PendingRecord? oldest)
                && core.Clock.GetElapsedTime(oldest.CreatedAt) >= core.Options.DeliveryTimeout)
            {
                _line.Dequeue().Fail(DeliveryErrors.NeverSent(Name, core.Options, error));
            }
        }
    }

    private async Task RefreshQuietlyAsync()
    {
        _isRefreshing = true;
        try
        {
            await RefreshAsync(core.Options.RequestTimeout).OffContext();
        }
        catch (StreamHouseException)
        {
            // The known metadata still works. The next closed batch tries again.
        }
        finally
        {
            _isRefreshing = false;
        }
    }

    /// <param name="timeout">The limit of the call.</param>
    /// <param name="isRerouting">Whether new records wait, so that the partitions of a split may be added.</param>
    /// <returns>The number of partitions.</returns>
    private async Task<int> RefreshAsync(TimeSpan timeout, bool isRerouting = false)
    {
        int refreshes = Volatile.Read(ref _refreshes);
        GetTopicRequest request = new() { Topic = Name };
        GetTopicResponse answer =
            await Admin.AboutAsync(Name, core.Transport.CallAsync(AdminService.GetTopic, request, timeout, core.Closing)).OffContext();
        ProducerIdentity identity = await core.FirstIdentityAsync().OffContext();
        int count = answer.Topic.Partitions;
        var layout = SplitLayout.Of(answer);
        if (layout is not null && count > _count && _count > 0 && !isRerouting)
        {
            NoteSplit(count, isRefused: false);
            return count;
        }
        lock (_gate)
        {
            if (count < _count && (refreshes != _refreshes || (_layout is not null && answer.Topic.Id == _id)))
            {
                // Another refresh has ended meanwhile, and its response may be the newer one. Or this server does not know the last split yet.
                _isResolved |= answer.Topic.Id == _id;
                return _count;
            }
            PartitionProducer[] before = _partitions;
            if (count > before.Length)
            {
                PartitionProducer[] after = new PartitionProducer[count];
                for (int i = 0; i < count; i++)
                {
                    after[i] = i < before.Length ? before[i] : new PartitionProducer(core, this, i, identity);
                }
                Volatile.Write(ref _partitions, after);
            }
            _hash = core.Options.Partitioner ?? KeyPartitioner.FindHash(answer.Partitioner) ?? KeyHash.Murmur2;
            (_id, _layout) = (answer.Topic.Id, layout);
            _count = count;
            _refreshes++;
            _sticky.Learn(answer);
            Volatile.Write(ref _refreshedAt, core.Clock.GetTimestamp());
            _isResolved = true;
        }
        return count;
    }
}
