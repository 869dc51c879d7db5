using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Kafka.Produce;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Producing;

/// <summary>The answer to a produce request. Complete once the broker has answered all batches.</summary>
internal sealed class ProduceReply : PendingReply
{
    private const short HintVersionMin = 10;
    private const int BriefPartsMax = 64;

    private readonly RequestHeader _header;
    private readonly long _arrived;
    private readonly Acks _acks;
    private readonly TimeSpan _timeout;
    private readonly ProduceTopicView[] _topics;
    private readonly ProducePart[] _parts;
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
        in RequestHeader header, long arrived, ProduceRequestView request, ProduceTopicView[] topics, ProducePart[] parts, IBroker broker,
        TimeProvider clock, FrontEndMetrics frontEndMetrics, KafkaMetrics metrics)
    {
        (_header, _arrived, _broker, _clock, _frontEndMetrics, _metrics) = (header, arrived, broker, clock, frontEndMetrics, metrics);
        (_topics, _parts) = (topics, parts);
        _acks = (Acks)request.Acks;
        _timeout = TimeSpan.FromMilliseconds(Math.Max(0, request.TimeoutMs));
    }

    /// <summary>Called after the response has been sent or dropped.</summary>
    public Action? Released { get; set; }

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
        foreach (ref ProducePart part in _parts.AsSpan())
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

    /// <summary>Ends the construction.</summary>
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

    // The broker has its own references to the batches.
    public override void Release() => Released?.Invoke();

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
        foreach (ref readonly ProducePart part in _parts.AsSpan())
        {
            if (part.Append is { IsCompletedSuccessfully: true } && part.Code == KafkaErrorCode.NotLeaderOrFollower && _broker.IsQuorum(part.Target))
            {
                return true;
            }
        }
        return false;
    }

    private void AwaitNext() => CurrentWork.AcknowledgeAfter(_hints ?? (Task)_parts[_waitingFor].Append!, _step!);

    private void Step()
    {
        if (SkipCompleted())
        {
            _completed = true;

            // The other replies of the same sync complete first, so that one send carries them all.
            SharedThread.RunLast(_continuation!);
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
        foreach (ref ProducePart part in _parts.AsSpan())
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
}
