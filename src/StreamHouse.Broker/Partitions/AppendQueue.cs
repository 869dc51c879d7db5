using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Appends of one partition that wait for space, for producer state, for the check of their transaction, for a schema or for their merge, in
/// arrival order. The bytes of all waiting appends of the process are limited, and so is the wait. The partition's lock guards it.
/// </summary>
internal sealed class AppendQueue(PartitionWriter partition, TailMemory memory, AppendTimeouts timeouts, TimeProvider clock)
{
    private readonly LinkedList<Waiting> _waiting = [];
    private bool _awaitsSpace;

    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>The oldest append, or null.</summary>
    public LinkedListNode<Waiting>? First => _waiting.First;

    /// <summary>Whether the oldest append waits for a schema.</summary>
    public bool AwaitsSchema => First?.Value.Request.Recheck is { Task.IsCompleted: false };

    /// <summary>Adds an append and retains its buffer.</summary>
    /// <returns>The pending answer, or null if too many bytes wait already.</returns>
    public Task<AppendResult>? TryAdd(in AppendRequest request)
    {
        if (!memory.TryWait(request.Batch.Length))
        {
            return null;
        }
        request.Batch.Owner.Retain();
        Waiting waiting = new(request, clock.GetTimestamp());
        _waiting.AddLast(waiting);
        return waiting.Answer.Task;
    }

    /// <summary>
    /// Finds the append to sequence next, or null. A check holds back only the batches of its producer. All producers without idempotence count as one.
    /// A check must not hold back markers, because it may itself wait for one.
    /// </summary>
    public LinkedListNode<Waiting>? FindNext()
    {
        HashSet<long>? held = null;
        for (LinkedListNode<Waiting>? node = First; node is not null; node = node.Next)
        {
            AppendRequest request = node.Value.Request;
            RecordBatchView batch = new(request.Batch.Span);
            if (request.AwaitsCheck)
            {
                (held ??= []).Add(batch.ProducerId);
            }
            else if (held is null || batch.IsControl || !held.Contains(batch.ProducerId))
            {
                return node;
            }
        }
        return null;
    }

    /// <summary>
    /// Whether an append need not wait behind the queue, because checks hold back all of that, and none of it has the same producer.
    /// </summary>
    public bool LetsPass(in AppendRequest request)
    {
        long producer = new RecordBatchView(request.Batch.Span).ProducerId;
        for (LinkedListNode<Waiting>? node = First; node is not null; node = node.Next)
        {
            if (new RecordBatchView(node.Value.Request.Batch.Span).ProducerId == producer)
            {
                return false;
            }
        }
        return !IsEmpty && FindNext() is null;
    }

    /// <summary>Removes an append and completes its answer with <paramref name="answer"/>.</summary>
    public void Remove(LinkedListNode<Waiting> node, Task<AppendResult> answer)
    {
        Waiting removed = Remove(node);
        if (answer.IsCompletedSuccessfully)
        {
            removed.Answer.TrySetResult(answer.Result);
        }
        else
        {
            Forward(answer, removed.Answer);
        }
    }

    public void RefuseAll(in AppendResult refusal)
    {
        while (_waiting.First is { } first)
        {
            Refuse(first, refusal);
        }
    }

    /// <summary>Refuses the appends that have waited too long.</summary>
    /// <returns>The number of refused appends.</returns>
    public int RefuseOverdue(in AppendResult refusal)
    {
        int refused = 0;
        while (_waiting.First is { } first && timeouts.IsOver(first.Value.Since))
        {
            Refuse(first, refusal);
            refused++;
        }
        return refused;
    }

    /// <summary>Refuses one append, if it still waits.</summary>
    /// <param name="answer">The answer that <see cref="TryAdd"/> returned.</param>
    /// <param name="refusal">The refusal.</param>
    public bool TryRefuse(Task<AppendResult> answer, in AppendResult refusal)
    {
        for (LinkedListNode<Waiting>? node = _waiting.First; node is not null; node = node.Next)
        {
            if (node.Value.Answer.Task == answer)
            {
                Refuse(node, refusal);
                return true;
            }
        }
        return false;
    }

    /// <summary>Requests a call of <see cref="PartitionWriter.OnSpaceFreed"/>, unless one is pending.</summary>
    public void AwaitSpace()
    {
        if (!_awaitsSpace)
        {
            _awaitsSpace = true;
            memory.EnqueueWaiter(partition);
        }
    }

    /// <summary>Notes that <see cref="PartitionWriter.OnSpaceFreed"/> was called.</summary>
    public void SpaceFreed() => _awaitsSpace = false;

    /// <summary>When the first append began to wait, as a timestamp of the clock. Null if the queue is empty.</summary>
    public long? WaitingSince => _waiting.First?.Value.Since;

    private void Refuse(LinkedListNode<Waiting> node, in AppendResult refusal)
    {
        partition.Refused.Add(node.Value.Request.Batch.Span, refusal);
        Remove(node).Answer.TrySetResult(refusal);
    }

    private Waiting Remove(LinkedListNode<Waiting> node)
    {
        Waiting removed = node.Value;
        _waiting.Remove(node);
        memory.EndWait(removed.Request.Batch.Length);
        removed.Request.Batch.Owner.Release();
        return removed;
    }

    // After a claim, the thread that has synced the batch sends its acknowledgement, as for any other batch.
    private static void Forward(Task<AppendResult> from, TaskCompletionSource<AppendResult> target)
    {
        if (CurrentWork.IsChained)
        {
            CurrentWork.AcknowledgeAfter(from, () => _ = ForwardAsync(from, target));
        }
        else
        {
            _ = ForwardAsync(from, target);
        }
    }

    private static async Task ForwardAsync(Task<AppendResult> from, TaskCompletionSource<AppendResult> target) => target.TrySetResult(await from);

    /// <summary>An append in the queue.</summary>
    internal sealed class Waiting(AppendRequest request, long since)
    {
        public AppendRequest Request { get; } = request;

        /// <summary>When the append began to wait, as a timestamp of the clock.</summary>
        public long Since { get; } = since;

        public TaskCompletionSource<AppendResult> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
