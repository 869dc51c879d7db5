using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Serves a <see cref="QueueCall"/> from the partitions that this server leads.</summary>
internal sealed class QueueLeader(
    QueueServices services, LedQueues queues, QueueCommitter committer, QueueReader reader, IPartitions led, BufferPool buffers)
{
    private const int LetterPausesMax = 100;

    private static readonly TimeSpan LetterPause = TimeSpan.FromMilliseconds(50);

    public Task<QueueAnswer> AnswerAsync(QueueCall call, CancellationToken ct) => call switch
    {
        { Wait: { } wait } => AwaitReadyAsync(call, wait, ct),
        { Redrive: { } offsets } => RedriveAsync(call, offsets),
        { Discard: { } offsets } => DiscardAsync(call, offsets),
        { ListDead: { } question } => ListDeadAsync(call, question),
        { Letters.IsEmpty: false } => AppendAsync(call.Partitions[0], call.Letters),
        _ => SettleAndTakeAsync(call),
    };

    private static TakenRecords Refused(TopicPartition partition, BrokerException failure) =>
        new(partition) { Error = failure.Code, Message = failure.Message };

    // The other cluster delivers the same backlog. Workers can still settle what they hold.
    private static BrokerException TakenOver(string topic) => new(
        BrokerErrorCode.TopicReadOnly,
        $"A promoted mirror has taken over '{topic}', so its queues deliver nothing here. Receive from that cluster, or reset streamhouse.sealed.");

    private static TakenRecords[] WithoutGaps(TakenRecords?[] taken)
    {
        int count = 0;
        foreach (TakenRecords? one in taken)
        {
            if (one is not null)
            {
                taken[count++] = one;
            }
        }

        return taken[..count]!;
    }

    // Each take that has run gets its commit. A partition that the call has not reached only wakes its next receiver.
    private static void Enlist(OpenedQueue[] opened, Task<BrokerException?>?[] commits, int firstTake, int reached)
    {
        for (int i = 0; i < opened.Length; i++)
        {
            if (opened[i].Queue is { } queue && (i < reached || queue.HasReceivers))
            {
                Task<BrokerException?> commit = queue.Enlist();
                commits[i] = i >= firstTake && commits[i] is not null ? commit : commits[i];
            }
        }
    }

    private async Task<QueueAnswer> SettleAndTakeAsync(QueueCall call)
    {
        OpenedQueue[]? opened = queues.FindSmall(call, Math.Max(call.Resets, services.Resets));
        if (opened is null)
        {
            await CurrentWork.MayBeLongAsync();
            opened = await OpenAllAsync(call, [.. call.Settlements.Select(static s => s.Partition), .. call.Partitions]);
        }

        var settled = new BrokerErrorCode[call.Settlements.Count];
        var commits = new Task<BrokerException?>?[opened.Length];
        var taken = new TakenRecords?[opened.Length];
        TakeRoom room = new(call.Take ?? new TakeTerms(0, 0, 0), call.HasRecords) { EndsWithLeader = call.EndsWithLeader };
        int reached = settled.Length;
        try
        {
            for (int i = 0; i < settled.Length; i++)
            {
                (settled[i], commits[i]) = opened[i].Queue is { } queue ? queue.Settle(call.Settlements[i]) : (opened[i].Failure!.Code, null);
            }
            while (reached < opened.Length && !room.IsComplete)
            {
                int i = reached++;
                if (opened[i].Queue?.Writer is { Config.IsSealed: true } writer && SealClaims.IsTakenOver(writer.Config))
                {
                    taken[i] = Refused(writer.Partition, TakenOver(writer.Topic));
                }
                else if (opened[i].Queue is { } queue && queue.MayHaveWork())
                {
                    taken[i] = await new PartitionTake(queue, reader, room).RunAsync();
                    commits[i] = QueuePartition.Unchanged;
                }
            }
        }
        finally
        {
            Enlist(opened, commits, settled.Length, reached);
            committer.Start();
        }
        for (int i = 0; i < opened.Length; i++)
        {
            if ((commits[i] is { } commit ? await commit : opened[i].Failure) is not { } failure)
            {
                continue;
            }
            if (i < settled.Length)
            {
                settled[i] = failure.Code;
            }
            else
            {
                taken[i]?.Release();
                taken[i] = Refused(call.Partitions[i - settled.Length], failure);
            }
        }
        return new() { Settled = settled, Taken = WithoutGaps(taken), IsComplete = room.IsComplete, HasPaused = room.HasPaused };
    }

    // Waiting takes nothing. Otherwise several leaders would respond together, and the surplus would use up deliveries.
    private async Task<QueueAnswer> AwaitReadyAsync(QueueCall call, TimeSpan wait, CancellationToken ct)
    {
        OpenedQueue[] opened = await OpenAllAsync(call, call.Partitions);
        if (Array.TrueForAll(opened, static one => one.Queue is not null))
        {
            TaskCompletionSource woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
            LinkedListNode<TaskCompletionSource>[] places = Array.ConvertAll(opened, one => one.Queue!.BeginWait(woken));
            await using (ct.UnsafeRegister(Wake, woken))
            {
                using ITimer timer = services.Clock.CreateTimer(Wake, woken, wait, Timeout.InfiniteTimeSpan);
                await woken.Task;
            }
            for (int i = 0; i < opened.Length; i++)
            {
                opened[i].Queue!.EndWait(places[i]);
            }
        }
        return new QueueAnswer();

        static void Wake(object? receiver) => ((TaskCompletionSource)receiver!).TrySetResult();
    }

    private async Task<QueueAnswer> RedriveAsync(QueueCall call, OffsetSpan offsets)
    {
        QueuePartition queue = await OpenWithLettersAsync(call, offsets);
        long records = 0;
        long lostEnd = Math.Min(offsets.End, queue.Writer.Describe().LogStartOffset);
        for (long first = offsets.First; await reader.Letters.FindAsync(queue, RangeKind.Dead, first, lostEnd) is { Count: > 0 } letters;)
        {
            if (services.FindOlderServer() is { } older)
            {
                throw new BrokerException(
                    BrokerErrorCode.UpgradeNeeded,
                    $"Server '{older}' is too old to redrive records from their letters. Upgrade it, or redrive from offset {lostEnd} on.");
            }
            records += await ChangeAsync(queue, dead => letters.Where(l => l.Value is not null).Sum(l => dead.Redrive(l.Key, l.Key + 1)));
            first = letters.Keys.Max() + 1;
        }
        records += await ChangeAsync(queue, dead => dead.Redrive(Math.Max(offsets.First, lostEnd), offsets.End));
        return new QueueAnswer { Redriven = records };
    }

    private async Task<QueueAnswer> DiscardAsync(QueueCall call, OffsetSpan offsets) =>
        new() { Discarded = await ChangeAsync(await OpenWithLettersAsync(call, offsets), dead => dead.Discard(offsets.First, offsets.End)) };

    private async Task<QueueAnswer> ListDeadAsync(QueueCall call, DeadQuestion question)
    {
        OpenedQueue opened = (await OpenAllAsync(call, call.Partitions))[0];
        QueuePartition queue = opened.Queue ?? throw new BrokerException(opened.Failure!.Code, opened.Failure.Message);
        DeadList list;
        Task<BrokerException?> commit;
        using (queue.Enter())
        {
            queue.Refresh();
            list = DeadList.Of(queue.State, queue.Writer.Describe().LogStartOffset, question.RangesMax);

            // Only a write shows that a link or another leader has changed the row. An idle queue needs none.
            commit = queue.Version == question.Version ? queue.Commit() : queue.CommitAnyway();
        }
        _ = queue.Flush();
        return await commit is { } failure ? throw new BrokerException(failure.Code, failure.Message) : new QueueAnswer { Dead = list.ToString() };
    }

    private static async Task<long> ChangeAsync(QueuePartition queue, Func<DeadRecords, long> change)
    {
        long records;
        Task<BrokerException?> commit;
        using (queue.Enter())
        {
            queue.Refresh();
            records = change(queue.State.Dead);
            commit = queue.CommitAnyway();
        }
        _ = queue.Flush();
        return await commit is { } failure ? throw new BrokerException(failure.Code, failure.Message) : records;
    }

    // A record that has just been rejected is dead only when its letter is stored. A redrive or a discard would otherwise miss it.
    private async Task<QueuePartition> OpenWithLettersAsync(QueueCall call, OffsetSpan offsets)
    {
        OpenedQueue opened = (await OpenAllAsync(call, call.Partitions))[0];
        QueuePartition queue = opened.Queue ?? throw new BrokerException(opened.Failure!.Code, opened.Failure.Message);
        for (int pauses = 0; pauses < LetterPausesMax && queue.ExpectsLetters(offsets.First, offsets.End); pauses++)
        {
            await Task.Delay(LetterPause, services.Clock);
        }
        return queue;
    }

    private async Task<QueueAnswer> AppendAsync(TopicPartition partition, ReadOnlyMemory<byte> letters)
    {
        SharedBuffer buffer = buffers.Rent(letters.Length);
        try
        {
            letters.CopyTo(buffer.Memory);
            AppendResult result = await led.Append(new AppendRequest(partition, new BufferSlice(buffer, 0, letters.Length), Acks.All));
            return result.Error == BrokerErrorCode.None ? new QueueAnswer() : throw new BrokerException(result.Error, result.Message!);
        }
        finally
        {
            buffer.Release();
        }
    }

    private async ValueTask<OpenedQueue[]> OpenAllAsync(QueueCall call, IReadOnlyList<TopicPartition> partitions)
    {
        long resets = Math.Max(call.Resets, services.Resets);
        var loads = new Task<OpenedQueue>[partitions.Count];
        for (int i = 0; i < loads.Length; i++)
        {
            loads[i] = queues.OpenAsync(call.Group, partitions[i]);
        }
        var opened = new OpenedQueue[loads.Length];
        for (int i = 0; i < loads.Length; i++)
        {
            opened[i] = await loads[i];
            if (opened[i].Queue is { } queue && (await queue.ConfirmAsync(resets) is not null || queue.IsClosed))
            {
                opened[i] = await queues.OpenAsync(call.Group, partitions[i]);
            }
        }
        return opened;
    }
}
