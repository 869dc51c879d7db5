using StreamHouse.Contracts.Partitions;
using Acks = StreamHouse.Rpc.V1.Acks;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>A request that the broker has received and the client has no answer to yet.</summary>
/// <param name="Correlation">The number the client gave to the request.</param>
/// <param name="Append">Completes when the broker has acknowledged or refused the batch.</param>
/// <param name="Bytes">Bytes that count towards the limit of the stream.</param>
/// <param name="Arrived">When the request arrived, as a timestamp of the clock.</param>
/// <param name="Topic">The topic, as named in the request.</param>
/// <param name="Partition">The partition, as named in the request.</param>
/// <param name="Acks">When the client wanted an answer.</param>
internal readonly record struct PendingAnswer(
    ulong Correlation, Task<AppendResult> Append, int Bytes, long Arrived, string Topic, int Partition, Acks Acks)
{
    /// <summary>See <see cref="Appender.SplitPartitions"/>.</summary>
    public int SplitPartitions { get; init; }
}

/// <summary>
/// The unanswered requests of one stream, in order. They connect the reading loop to the answering loop. Their number and bytes are limited: the
/// reading loop waits when it is too far ahead.
/// </summary>
internal sealed class PendingAnswers(int countMax, int bytesMax)
{
    private readonly Lock _gate = new();
    private readonly Queue<PendingAnswer> _answers = new();
    private TaskCompletionSource? _roomAwaited;
    private TaskCompletionSource? _answerAwaited;
    private int _unanswered;
    private long _bytes;
    private bool _completed;
    private bool _abandoned;

    /// <summary>Adds a request. Call <see cref="WaitForRoomAsync"/> before.</summary>
    public void Add(in PendingAnswer answer)
    {
        TaskCompletionSource? awaited;
        lock (_gate)
        {
            _answers.Enqueue(answer);
            _unanswered++;
            _bytes += answer.Bytes;
            awaited = _answerAwaited;
            _answerAwaited = null;
        }
        awaited?.SetResult();
    }

    /// <summary>Waits until there is room for another request. False if the answering loop has ended.</summary>
    public async ValueTask<bool> WaitForRoomAsync()
    {
        while (true)
        {
            Task room;
            lock (_gate)
            {
                if (_abandoned)
                {
                    return false;
                }
                if (_unanswered < countMax && _bytes < bytesMax)
                {
                    return true;
                }
                _roomAwaited ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                room = _roomAwaited.Task;
            }
            await room;
        }
    }

    /// <summary>Takes the oldest request, if there is one.</summary>
    public bool TryTake(out PendingAnswer answer)
    {
        lock (_gate)
        {
            return _answers.TryDequeue(out answer);
        }
    }

    /// <summary>Frees the room of an answered request.</summary>
    public void Answered(in PendingAnswer answer)
    {
        TaskCompletionSource? awaited = null;
        lock (_gate)
        {
            _unanswered--;
            _bytes -= answer.Bytes;
            if (_roomAwaited is not null && _unanswered < countMax && _bytes < bytesMax)
            {
                awaited = _roomAwaited;
                _roomAwaited = null;
            }
        }
        awaited?.SetResult();
    }

    /// <summary>Waits for a request to answer. False if the stream is complete and all are taken.</summary>
    public async ValueTask<bool> WaitForAnswerAsync()
    {
        while (true)
        {
            Task added;
            lock (_gate)
            {
                if (_answers.Count > 0)
                {
                    return true;
                }
                if (_completed)
                {
                    return false;
                }
                // The answering loop continues on the reading thread, because it only begins to wait for the batch.
                _answerAwaited ??= new TaskCompletionSource();
                added = _answerAwaited.Task;
            }
            await added;
        }
    }

    /// <summary>Notes that no more requests will be added.</summary>
    public void Complete()
    {
        TaskCompletionSource? awaited;
        lock (_gate)
        {
            _completed = true;
            awaited = _answerAwaited;
            _answerAwaited = null;
        }
        awaited?.SetResult();
    }

    /// <summary>Notes that no more requests will be answered, because the client is gone.</summary>
    public void Abandon()
    {
        TaskCompletionSource? awaited;
        lock (_gate)
        {
            _abandoned = true;
            awaited = _roomAwaited;
            _roomAwaited = null;
        }
        awaited?.SetResult();
    }
}
