using System.ComponentModel.DataAnnotations;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Reading;

/// <summary>Serves fetches: reads the tails in memory and older records from objects, and waits for new records if there are too few.</summary>
internal sealed class FetchCoordinator(
    Func<TopicPartition, IReadablePartition?> find, Func<TopicPartition, (BrokerErrorCode Code, string Message)> explainNotLed,
    TieredReader tiered, AbortedFinder aborted, ReadBarrier barrier, TimeProvider clock, BrokerMetrics metrics, FetchOptions options,
    ITracer? tracer = null)
{
    private readonly WaitTimeouts _timeouts = new(clock);
    private int _waiting;

    /// <summary>Number of waiting fetches.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>Supplies the buffers that wide responses have to themselves.</summary>
    public required BufferPool Buffers { get; init; }

    /// <summary>Null if all partitions that this object finds are led by this process.</summary>
    public IRemoteTails? Tails { get; init; }

    /// <summary>Null for a unified server.</summary>
    public ColdRedirects? Cold { get; init; }

    /// <summary>See <see cref="IPartitions.FetchAsync"/>.</summary>
    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        if (request.WaitMax < TimeSpan.Zero || request.BytesMax < 0 || request.BytesMin < 0)
        {
            return Refuse(request, BrokerErrorCode.InvalidRequest, "The wait and the byte limits of a fetch must not be negative.");
        }
        long started = clock.GetTimestamp();
        for (bool isFirst = true; ; isFirst = false)
        {
            (FetchResult result, int enough) = await ReadAsync(request, started, isFirst, ct);
            TimeSpan left = request.WaitMax - clock.GetElapsedTime(started);
            int bytes = 0;
            bool answer = left <= TimeSpan.Zero;
            foreach (PartitionFetch partition in result.Partitions)
            {
                bytes += partition.Bytes;
                answer |= (partition.Error != BrokerErrorCode.None && !partition.MayPass) || partition.HasMore;
            }
            if (answer || bytes >= enough)
            {
                Finish(result);
                tracer?.Fetched(result, request.WaitMax - left);
                return result;
            }
            // A waiting fetch holds no buffers. It keeps only the high watermarks and reads again later.
            result.Dispose();
            if (Interlocked.Increment(ref _waiting) > options.WaitingFetchesMax)
            {
                Interlocked.Decrement(ref _waiting);
                return Refuse(request, BrokerErrorCode.Overloaded,
                    $"{options.WaitingFetchesMax} fetches wait already. Retry later, or raise Fetch:WaitingFetchesMax.");
            }
            metrics.FetchWaits();
            try
            {
                await WaitAsync(request, result, enough - bytes, left, ct);
            }
            finally
            {
                Interlocked.Decrement(ref _waiting);
                metrics.FetchResumed();
            }
            ct.ThrowIfCancellationRequested();
        }
    }

    // Reads within the budget. Enough is the number of bytes to answer with: fewer than requested if the budget does not allow more.
    private async ValueTask<(FetchResult Result, int Enough)> ReadAsync(FetchRequest request, long started, bool isFirst, CancellationToken ct)
    {
        int enough = Math.Max(1, request.BytesMin);
        if (request.Budget is not { } budget)
        {
            return (await ReadAsync(request, request.BytesMax, mayRead: true, isFirst, null, ct), enough);
        }
        int wanted = BytesMaxOf(request);
        TimeSpan left = request.WaitMax - clock.GetElapsedTime(started);

        // A response holds whole blocks, and the range of a partition seldom begins where one does.
        int held = (int)Math.Min(2L * wanted, request.BytesMax);
        int reserved = await budget.ReserveAsync(held, left < TimeSpan.Zero ? TimeSpan.Zero : left, ct);
        using FetchHold hold = new(reserved) { Copies = request.Partitions.Count > ObjectRounds.NarrowPartitionsMax ? Buffers : null };
        try
        {
            FetchResult result = await ReadAsync(request, Math.Min(request.BytesMax, reserved), mayRead: reserved > 0, isFirst, hold, ct);
            result.ChargeTo(budget);
            return (result, hold.IsCut || reserved < Math.Min(enough, wanted) ? 1 : enough);
        }
        finally
        {
            budget.Release(reserved - hold.Bytes);
        }
    }

    private static int BytesMaxOf(FetchRequest request)
    {
        long bytes = 0;
        for (int i = 0; i < request.Partitions.Count && bytes < request.BytesMax; i++)
        {
            bytes += Math.Max(0, request.Partitions[i].BytesMax);
        }
        return (int)Math.Min(request.BytesMax, bytes);
    }

    private async ValueTask<FetchResult> ReadAsync(
        FetchRequest request, int bytesMax, bool mayRead, bool isFirst, FetchHold? hold, CancellationToken ct)
    {
        if (request.ColdReader is not null && Cold is { SendsBack: true })
        {
            return new FetchResult([.. request.Partitions.Select(static p => ColdRedirects.SendBack(p.Partition))]);
        }
        IFetchSource?[]? remote = Tails is null ? null : await Tails.ReadAsync(request, find, mayRead ? bytesMax : null, isFirst, ct);
        PartitionFetch[] results = new PartitionFetch[request.Partitions.Count];
        try
        {
            await ReadIntoAsync(results, request, remote, bytesMax, mayRead, hold, ct);
        }
        catch
        {
            // For example, after a cancellation half way. Release the references gathered so far, because the caller gets no result to dispose.
            foreach (PartitionFetch? gathered in results)
            {
                hold?.Leave(gathered?.LeaveBuffers() ?? 0);
                gathered?.Release();
            }
            throw;
        }
        return new FetchResult(results);
    }

    private async ValueTask ReadIntoAsync(
        PartitionFetch[] results, FetchRequest request, IFetchSource?[]? remote, int bytesMax, bool mayRead, FetchHold? hold, CancellationToken ct)
    {
        long total = 0;
        ObjectRounds? objects = null;
        ReadLimit time = new(clock, clock.GetTimestamp(), request.BytesMin, request.WaitMax);
        ColdServers? cold = mayRead && request.ColdReader is not null ? Cold?.FindServers() : null;
        for (int i = 0; i < results.Length; i++)
        {
            FetchPartition wanted = request.Partitions[i] with { Isolation = request.Isolation };
            if (request.Refused?[i] is { } refused)
            {
                results[i] = refused;
                continue;
            }
            IFetchSource? partition = remote?[i] ?? find(wanted.Partition);
            if (partition is null)
            {
                results[i] = RefuseNotLed(wanted.Partition);
                continue;
            }
            bool wholeFirst = mayRead && total == 0;
            int limit = (int)Math.Clamp(bytesMax - total, 0, Math.Max(0, wanted.BytesMax));
            PartitionFetch fetch = results[i] = partition.Read(wanted, limit, wholeFirst, hold, out bool belowTail);
            if (fetch.Error == BrokerErrorCode.OffsetOutOfRange && wanted.Offset > fetch.LogEndOffset)
            {
                // After this error a reader continues at one end of the log, so it skips or repeats records. The process may have lost the partition
                // without knowing it yet, and then the next leader may have the offset.
                if (await barrier.FindRefusalAsync(partition, ct) is { } refusal)
                {
                    results[i] = new PartitionFetch { Partition = partition.Partition, Error = refusal.Error, Message = refusal.Message };
                    continue;
                }
                // The marks may have moved meanwhile.
                fetch = results[i] = partition.Read(wanted, limit, wholeFirst, hold, out belowTail);
            }
            fetch.Source = belowTail ? ReadSource.Segment : ReadSource.Tail;
            if (belowTail && cold is not null && await Cold!.TryRedirectAsync(cold, request.ColdReader!, wanted.Offset, fetch, ct) is { } redirect)
            {
                fetch = results[i] = redirect;
            }
            else if (belowTail && (limit > 0 || wholeFirst)
                && (objects ??= new(tiered, request, bytesMax, hold, time) { FindLed = find }).HasRoom(total))
            {
                await CurrentWork.MayBeLongAsync();

                // A cold server may take the following partitions.
                if (cold is null)
                {
                    await objects.PrepareAsync(i, total, remote, ct);
                }
                await objects.BeginAsync(new ObjectRead(i, partition, wanted, fetch), total, ct);
                total += fetch.Bytes;
                continue;
            }
            results[i] = await CompleteAsync(partition, wanted, fetch, mayRead, ct);
            total += results[i].Bytes;
        }
        if (objects is not null)
        {
            await objects.FinishAsync(total, ct);
            objects.Conclude(results.Count(static result => result.IsBelowTail));
            foreach (ObjectRead read in objects.Reads)
            {
                results[read.Index] = await CompleteAsync(read.Source, read.Wanted, read.Fetch, mayRead, ct);
            }
        }
    }

    // This follows the partition's last round. Otherwise a later round could add aborted records that the list lacks.
    private async ValueTask<PartitionFetch> CompleteAsync(
        IFetchSource partition, FetchPartition wanted, PartitionFetch fetch, bool mayRead, CancellationToken ct)
    {
        bool isCommitted = wanted.Isolation == IsolationLevel.ReadCommitted;
        if (isCommitted && fetch.Bytes > 0)
        {
            fetch = await aborted.CompleteAsync(partition, wanted.Offset, fetch, ct);
        }
        fetch.HasMore = mayRead && !fetch.MayPass && wanted.Offset + fetch.Records < (isCommitted ? fetch.LastStableOffset : fetch.HighWatermark);
        return fetch;
    }

    private void Finish(FetchResult result)
    {
        foreach (PartitionFetch partition in result.Partitions)
        {
            if (partition.Bytes > 0)
            {
                metrics.BatchesRead(partition.Source, partition.Records, partition.Bytes);
                metrics.Activity.CountRead(partition.Partition.Topic, partition.Records, partition.Bytes);
            }
        }
    }

    private async Task WaitAsync(FetchRequest request, FetchResult seen, int missingBytes, TimeSpan wait, CancellationToken ct)
    {
        FetchWaiter waiter = new(missingBytes);
        // Keep the objects. After the wait, a search may find others, because this process has begun or ceased to lead a partition.
        var waitsOn = new IReadablePartition[request.Partitions.Count];
        int registered = 0;
        try
        {
            for (; registered < waitsOn.Length; registered++)
            {
                FetchPartition wanted = request.Partitions[registered];
                if (find(wanted.Partition) is not { } partition || !partition.TryWait(waiter, wanted, seen.Partitions[registered].HighWatermark))
                {
                    return;
                }
                waitsOn[registered] = partition;
            }
            _timeouts.WakeAfter(waiter, wait);
            await using CancellationTokenRegistration cancelled = ct.UnsafeRegister(static w => ((FetchWaiter)w!).Wake(), waiter);
            await waiter.Woken;
        }
        finally
        {
            _timeouts.End(waiter);
            for (int i = 0; i < registered; i++)
            {
                waitsOn[i].EndWait(waiter);
            }
        }
    }

    /// <summary>The answer for a partition that this process does not lead.</summary>
    public PartitionFetch RefuseNotLed(TopicPartition partition)
    {
        (BrokerErrorCode code, string message) = explainNotLed(partition);
        return new PartitionFetch { Partition = partition, Error = code, Message = message };
    }

    private static FetchResult Refuse(FetchRequest request, BrokerErrorCode code, string message)
    {
        PartitionFetch[] refused = new PartitionFetch[request.Partitions.Count];
        for (int i = 0; i < refused.Length; i++)
        {
            refused[i] = new PartitionFetch { Partition = request.Partitions[i].Partition, Error = code, Message = message };
        }
        return new FetchResult(refused);
    }
}

/// <summary>Limits of fetches.</summary>
public sealed record FetchOptions
{
    /// <summary>Number of fetches that may wait at the same time. Further ones are refused with a retriable error. 1 to 1,000,000.</summary>
    [Range(1, 1_000_000)]
    public int WaitingFetchesMax { get; init; } = 100_000;

    /// <summary>
    /// How long a linearizable read may wait for the metadata to confirm that this process leads the partitions, in addition to its wait for data.
    /// After that it is refused with a retriable error. 10 ms to 1 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.01", "00:01:00")]
    public TimeSpan BarrierTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Readers of records that were stored this long ago go to a cold server, if one runs. 0 s to 3,650 days.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "3650.00:00:00")]
    public TimeSpan ColdAfter { get; init; } = TimeSpan.FromMinutes(10);
}
