using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Threading;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Kafka.Produce;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.FrontEnds.Kafka.Producing;

/// <summary>The answer to a produce request. Complete once the broker has answered all batches.</summary>
internal sealed class ProduceReply : PendingReply
{
    private const short HintVersionMin = 10;
    private const short AbortableVersionMin = 11;
    private const int BriefPartsMax = 64;

    private readonly RequestHeader _header;
    private readonly long _arrived;
    private readonly Acks _acks;
    private readonly TimeSpan _timeout;
    private readonly ProduceTopicView[] _topics;
    private readonly Part[] _parts;
    private readonly IBroker _broker;
    private readonly TimeProvider _clock;
    private readonly FrontEndMetrics _frontEndMetrics;
    private readonly KafkaMetrics _metrics;
    private Action? _continuation;
    private Action? _step;
    private int _waitingFor;
    private Task<LeaderHints>? _hints;
    private volatile bool _completed;

    public ProduceReply(
        in RequestHeader header, long arrived, ProduceRequestView request, IBroker broker, TimeProvider clock, FrontEndMetrics frontEndMetrics,
        KafkaMetrics metrics)
    {
        (_header, _arrived, _broker, _clock, _frontEndMetrics, _metrics) = (header, arrived, broker, clock, frontEndMetrics, metrics);
        _acks = (Acks)request.Acks;
        _timeout = TimeSpan.FromMilliseconds(Math.Max(0, request.TimeoutMs));
        _topics = request.Topics.ToArray();
        _parts = new Part[request.Partitions.Length];
        for (int i = 0; i < _parts.Length; i++)
        {
            _parts[i].Index = request.Partitions[i].Index;
        }
    }

    /// <summary>Finds the leaders of refused partitions.</summary>
    public required BrokerDirectory Directory { get; init; }

    /// <summary>The client, whose listener decides the leaders' addresses.</summary>
    public required KafkaClient Client { get; init; }

    public override ApiKey Api => ApiKey.Produce;

    public override bool IsCompleted => _completed;

    public override bool IsBrief => _parts.Length <= BriefPartsMax;

    /// <summary>Completes when no append uses the request's buffer. Appends continue after a time-out.</summary>
    public override Task Settled => Array.TrueForAll(_parts, static p => p.Append is null or { IsCompleted: true })
        ? Task.CompletedTask
        : Task.WhenAll(_parts.Where(p => p.Append is not null).Select(p => p.Append!));

    /// <inheritdoc/>
    public override bool IsOverdue(long now) =>
        _acks == Acks.All && !_completed && _clock.GetElapsedTime(Math.Max(_arrived, TurnSince), now) >= _timeout;

    /// <inheritdoc/>
    public override void Expire()
    {
        // A batch without an offset is refused. The client must not believe that it may be stored.
        foreach (ref Part part in _parts.AsSpan())
        {
            if (part.Append is { IsCompleted: false } append)
            {
                _broker.Partitions.Withdraw(part.Target, append);
            }
        }
        _completed = true;
        Interlocked.MemoryBarrier();
        _continuation?.Invoke();
    }

    /// <summary>Adds a batch that the broker has received.</summary>
    public void Wait(int part, TopicPartition target, Task<AppendResult> append) =>
        (_parts[part].Target, _parts[part].Append) = (target, append);

    /// <summary>Adds a batch that the broker has not received.</summary>
    public void Refuse(int part, KafkaErrorCode code, string message) =>
        (_parts[part].Refusal, _parts[part].Message) = (code, message);

    /// <summary>Ends the construction, after one call of <see cref="Wait"/> or <see cref="Refuse"/> for each batch.</summary>
    public void Begin() => _completed = SkipCompleted();

    public override void OnCompleted(Action continuation)
    {
        _step = Step;
        _continuation = continuation;
        Interlocked.MemoryBarrier();
        if (_completed)
        {
            // The request expired just before this call.
            continuation();
        }
        AwaitNext();
    }

    public override ReplyKind Write(ReplyBuffer output)
    {
        (BrokerErrorCode First, bool Failed) outcome = Count();
        HasFailed = FailureBrake.CountsForBatch(outcome.First) && Array.TrueForAll(_parts, static p => p.Code != KafkaErrorCode.None);
        _metrics.Answered(ApiKey.Produce, _arrived);
        _frontEndMetrics.ProduceAnswered(FrontEnd.Kafka, outcome.First, _clock.GetElapsedTime(_arrived));
        if (_acks == Acks.None)
        {
            // With acks=0 the client learns of a failure only because its connection closes, as with Kafka.
            return outcome.Failed ? ReplyKind.Close : ReplyKind.Silence;
        }
        ProduceResponseWriter writer = new(output.Fields, _header.ApiVersion, _header.CorrelationId, _topics.Length);
        LeaderHints? hints = _hints is { IsCompletedSuccessfully: true } read ? read.Result : null;
        int next = 0;
        foreach (ProduceTopicView topic in _topics)
        {
            writer.BeginTopic(topic.Name, topic.TopicId, topic.PartitionCount);
            for (int end = next + topic.PartitionCount; next < end; next++)
            {
                writer.WritePartition(_parts[next].Result(_header.ApiVersion, hints));
            }
            writer.EndTopic();
        }
        writer.End(
            ThrottleTimeMs,
            hints?.Named.Select(static b => new ProduceResponse.NodeEndpoint { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone })
                .ToArray());
        return ReplyKind.Answer;
    }

    public override string ExplainClose() =>
        $"A batch with acks=0 was refused with {Array.Find(_parts, static p => p.Code != KafkaErrorCode.None).Code}, and its records are lost.";

    public override void Release()
    {
        // The broker has its own references to the batches.
    }

    private bool SkipCompleted()
    {
        while (_waitingFor < _parts.Length && _parts[_waitingFor].Append is null or { IsCompleted: true })
        {
            _waitingFor++;
        }
        if (_waitingFor < _parts.Length)
        {
            return false;
        }
        _hints ??= NeedsHints() ? LeaderHints.ReadAsync(Directory, Client) : null;
        return _hints is null or { IsCompleted: true };
    }

    private bool NeedsHints()
    {
        if (_header.ApiVersion < HintVersionMin || _acks == Acks.None)
        {
            return false;
        }
        foreach (ref readonly Part part in _parts.AsSpan())
        {
            if (part.Append is { IsCompletedSuccessfully: true } && part.Code == KafkaErrorCode.NotLeaderOrFollower && _broker.IsQuorum(part.Target))
            {
                return true;
            }
        }
        return false;
    }

    private void AwaitNext() => SyncingThread.ContinueAfter(_hints ?? (Task)_parts[_waitingFor].Append!, _step!);

    private void Step()
    {
        if (SkipCompleted())
        {
            _completed = true;

            // The other replies of the same sync complete first, so that one send carries them all.
            SyncingThread.RunLast(_continuation!);
        }
        else
        {
            AwaitNext();
        }
    }

    private (BrokerErrorCode First, bool Failed) Count()
    {
        BrokerErrorCode first = BrokerErrorCode.None;
        bool failed = false;
        foreach (ref Part part in _parts.AsSpan())
        {
            part.HasTimedOut = part.Append is { IsCompleted: false };
            KafkaErrorCode code = part.Code;
            if (code == KafkaErrorCode.None)
            {
                part.Append?.Result.Timing?.Answered();
                continue;
            }
            _metrics.Failed(ApiKey.Produce, code);
            if (code == KafkaErrorCode.NotLeaderOrFollower)
            {
                Client.Strays?.NoteRefusal(part.Target);
            }
            if (!part.HasTimedOut && part.Append?.Result.Error == BrokerErrorCode.KeyMoved)
            {
                Client.Topics.NoteMovedKey();
            }
            failed = true;
            first = first != BrokerErrorCode.None ? first
                : part.HasTimedOut ? BrokerErrorCode.TimedOut
                : part.Append?.Result.Error ?? BrokerErrorCode.InvalidRequest;
        }
        return (first, failed);
    }

    private record struct Part
    {
        public int Index;
        public TopicPartition Target;
        public Task<AppendResult>? Append;
        public KafkaErrorCode Refusal;
        public string? Message;
        public bool HasTimedOut;

        public readonly KafkaErrorCode Code =>
            HasTimedOut ? KafkaErrorCode.RequestTimedOut : Append is null ? Refusal : KafkaErrors.OfProduce(Append.Result.Error);

        public readonly ProducePartitionResult Result(short version, LeaderHints? hints)
        {
            if (HasTimedOut)
            {
                return new ProducePartitionResult
                {
                    Index = Index,
                    ErrorCode = KafkaErrorCode.RequestTimedOut,
                    ErrorMessage = "The batch was not durable in time. It may still be stored.",
                };
            }
            if (Append is null)
            {
                return new ProducePartitionResult { Index = Index, ErrorCode = Refusal, ErrorMessage = Message };
            }
            AppendResult result = Append.Result;
            return new ProducePartitionResult
            {
                Index = Index,
                ErrorCode = IsAbortable(result, version) ? KafkaErrorCode.TransactionAbortable : KafkaErrors.OfProduce(result.Error),
                BaseOffset = result.BaseOffset,
                LogAppendTimeMs = result.LogAppendTimeMs,
                LogStartOffset = result.LogStartOffset,
                ErrorMessage = result.Message,
                RecordErrors = result.InvalidRecords is { } invalid ? [.. invalid.Select(ErrorOf)] : null,
                CurrentLeader = hints is not null && Code == KafkaErrorCode.NotLeaderOrFollower && hints.Name(Target) is var (id, epoch)
                    ? new() { LeaderId = id, LeaderEpoch = epoch } : null,
            };
        }

        // The batch is transactional, but no open transaction has its partition. Other refusals with this code name the log start.
        private static bool IsAbortable(in AppendResult result, short version) =>
            version >= AbortableVersionMin && result is { Error: BrokerErrorCode.InvalidTransactionState, LogStartOffset: < 0 };

        private static ProduceResponse.RecordError ErrorOf(InvalidRecord record) =>
            new() { BatchIndex = record.Index, BatchIndexErrorMessage = $"The record {record.Message}" };
    }
}
