using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Fetch;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>The answer to a fetch. It holds the records until they are sent.</summary>
internal sealed class FetchReply : PendingReply
{
    private const short HintVersionMin = 16;

    private readonly FetchPlan _plan;
    private readonly FetchLimits _limits;
    private readonly RequestHeader _header;
    private readonly long _arrived;
    private readonly TaskCompletionSource _done;
    private readonly FetchServices _services;
    private readonly Task<FetchOutcome>? _reading;
    private FetchOutcome _outcome;
    private FetchResponseFrame? _frame;
    private FetchPartitionResult[] _results = [];

    public FetchReply(
        ValueTask<FetchOutcome> reading, in FetchPlan plan, in FetchLimits limits, in RequestHeader header, long arrived,
        TaskCompletionSource done, FetchServices services)
    {
        (_plan, _limits, _header, _arrived) = (plan, limits, header, arrived);
        (_done, _services) = (done, services);
        if (reading.IsCompletedSuccessfully)
        {
            _outcome = reading.Result;
        }
        else
        {
            _reading = reading.AsTask();
        }
    }

    public override ApiKey Api => ApiKey.Fetch;

    public override bool IsCompleted => _reading is null or { IsCompleted: true };

    public override long FetchedBytes
    {
        get
        {
            long bytes = 0;
            IReadOnlyList<PartitionFetch> partitions = Result?.Partitions ?? [];
            for (int i = 0; i < partitions.Count; i++)
            {
                bytes += partitions[i].Bytes;
            }
            return bytes;
        }
    }

    public override void OnCompleted(Action continuation) => _reading!.GetAwaiter().UnsafeOnCompleted(continuation);

    public override ReplyKind Write(ReplyBuffer output)
    {
        if (_reading is { } reading)
        {
            _outcome = reading.GetAwaiter().GetResult();
        }
        PartitionFetch?[] fetched = Collect();
        bool[] told = Choose(fetched);
        if (_plan.IsIncremental)
        {
            _plan.Session?.EndTurn(_plan.Partitions, _results);
        }
        _frame = _services.Frames.Rent();
        WriteFrame(_frame, told);
        Splice(_frame, output, fetched, told);
        _services.KafkaMetrics.Answered(ApiKey.Fetch, _arrived);
        BrokerErrorCode first = FirstError(fetched);
        HasFailed = (first != BrokerErrorCode.None || _plan.Error != KafkaErrorCode.None) && FetchedBytes == 0;
        _services.FrontEndMetrics.FetchAnswered(FrontEnd.Kafka, first, _services.Clock.GetElapsedTime(_arrived));
        return ReplyKind.Answer;
    }

    public override void Release()
    {
        Result?.ReleaseBuffers();
        if (_frame is { } frame)
        {
            _services.Frames.Return(frame);
        }
        _done.TrySetResult();
    }

    public override void Prepare()
    {
        if (!CurrentWork.MustBeShort)
        {
            Result?.Dispose();
        }
    }

    private FetchResult? Result => (_reading is null ? _outcome : _reading.IsCompletedSuccessfully ? _reading.Result : default).Result;

    // One element for each partition of the plan. Null where the broker was not asked.
    private PartitionFetch?[] Collect()
    {
        var fetched = new PartitionFetch?[_plan.Partitions.Length];
        int next = 0;
        for (int i = 0; i < fetched.Length; i++)
        {
            if (_outcome.IsRead(i))
            {
                fetched[i] = _outcome.Result!.Partitions[next++];
            }
        }
        return fetched;
    }

    private bool[] Choose(PartitionFetch?[] fetched)
    {
        bool[] told = new bool[fetched.Length];
        _results = new FetchPartitionResult[fetched.Length];
        for (int i = 0; i < fetched.Length; i++)
        {
            SessionPartition partition = _plan.Partitions[i].State;
            _results[i] = _outcome.Detours?[i] is { } detour
                ? detour with { AbortedTransactions = _limits.IsReadCommitted ? [] : null }
                : Describe(partition.Key.Partition, fetched[i], _outcome.Errors[i]);
            if (_outcome.Hints is { } hints && _results[i].ErrorCode is KafkaErrorCode.NotLeaderOrFollower or KafkaErrorCode.FencedLeaderEpoch
                && fetched[i] is { } refused)
            {
                _results[i] = WithHint(_results[i], refused, _plan.Partitions[i].Wanted.CurrentLeaderEpoch, hints);
            }
            bool isNews = _plan.Session is null || _plan.Session.Tell(partition, _results[i]);
            told[i] = isNews || !_plan.IsIncremental;
            if (_results[i].ErrorCode != KafkaErrorCode.None)
            {
                _services.KafkaMetrics.Failed(ApiKey.Fetch, _results[i].ErrorCode);
            }
        }
        return told;
    }

    // As in Kafka, every replica compares the client's epoch first.
    private FetchPartitionResult WithHint(FetchPartitionResult result, PartitionFetch refused, int knownEpoch, LeaderHints hints)
    {
        bool isFenced = refused.Error == BrokerErrorCode.FencedLeaderEpoch;
        if (!isFenced && knownEpoch >= 0 && hints.FindOwnEpoch(refused.Partition) is { } own && own != knownEpoch)
        {
            result = result with { ErrorCode = knownEpoch < own ? KafkaErrorCode.FencedLeaderEpoch : KafkaErrorCode.UnknownLeaderEpoch };
        }
        return _header.ApiVersion >= HintVersionMin
            && hints.Name(refused.Partition, isFenced ? knownEpoch + 1 : knownEpoch, isFenced) is var (id, epoch)
            ? result with { CurrentLeader = new() { LeaderId = id, LeaderEpoch = epoch } } : result;
    }

    private FetchPartitionResult Describe(int partition, PartitionFetch? fetched, KafkaErrorCode error)
    {
        if (fetched is not null && _outcome.Readers is { } brokers && ColdDetours.FindReader(fetched, brokers) is { } reader)
        {
            return new FetchPartitionResult
            {
                PartitionIndex = partition,
                HighWatermark = fetched.HighWatermark,
                LastStableOffset = fetched.LastStableOffset,
                LogStartOffset = fetched.LogStartOffset,
                AbortedTransactions = _limits.IsReadCommitted ? [] : null,
                PreferredReadReplica = reader.Id,
            };
        }
        if (fetched is null || fetched.Error != BrokerErrorCode.None)
        {
            KafkaErrorCode code = fetched is null ? error : KafkaErrors.OfFetch(fetched.Error);
            return new FetchPartitionResult
            {
                PartitionIndex = partition,
                ErrorCode = code,
                // As in Kafka, which sends null only for partitions that it knows.
                AbortedTransactions = fetched is null || code == KafkaErrorCode.UnknownTopicOrPartition ? [] : null,
            };
        }
        return new FetchPartitionResult
        {
            PartitionIndex = partition,
            HighWatermark = fetched.HighWatermark,
            LastStableOffset = fetched.LastStableOffset,
            LogStartOffset = fetched.LogStartOffset,
            AbortedTransactions = _limits.IsReadCommitted ? AbortedList.Of(fetched) : null,
            RecordsBytes = fetched.Bytes,
        };
    }

    private void WriteFrame(FetchResponseFrame frame, bool[] told)
    {
        int topics = 0;
        for (int i = 0; i < told.Length; i = EndOfTopic(i))
        {
            topics += CountTold(told, i, EndOfTopic(i)) > 0 ? 1 : 0;
        }
        frame.Begin(_header.ApiVersion, _header.CorrelationId, topics, _plan.SessionId, _plan.Error, ThrottleTimeMs);
        for (int i = 0, end; i < told.Length; i = end)
        {
            end = EndOfTopic(i);
            int partitions = CountTold(told, i, end);
            if (partitions == 0)
            {
                continue;
            }
            FetchKey key = _plan.Partitions[i].State.Key;
            frame.BeginTopic(key.Topic, key.TopicId, partitions);
            for (int j = i; j < end; j++)
            {
                if (told[j])
                {
                    frame.WritePartition(_results[j]);
                }
            }
            frame.EndTopic();
        }
        frame.End(_outcome.Hints?.Named
            .Select(static b => new FetchResponse.NodeEndpoint { NodeId = b.Id, Host = b.Host, Port = b.Port, Rack = b.Zone }).ToArray());
    }

    private static void Splice(FetchResponseFrame frame, ReplyBuffer output, PartitionFetch?[] fetched, bool[] told)
    {
        int piece = 0;
        output.Splice(frame.Piece(piece++));
        for (int i = 0; i < told.Length; i++)
        {
            if (told[i] && fetched[i] is { Bytes: > 0 } records)
            {
                Splice(records, output);
                output.Splice(frame.Piece(piece++));
            }
        }
    }

    private static void Splice(PartitionFetch records, ReplyBuffer output)
    {
        IReadOnlyList<BufferSlice> slices = records.Slices;
        for (int i = 0, pinned = 0; i <= slices.Count; i++)
        {
            for (; pinned < records.Pinned.Count && records.Pinned[pinned].Index == i; pinned++)
            {
                output.Splice(records.Pinned[pinned]);
            }
            if (i < slices.Count)
            {
                output.Splice(slices[i].Memory);
            }
        }
    }

    private static int CountTold(bool[] told, int from, int to)
    {
        int count = 0;
        for (int i = from; i < to; i++)
        {
            count += told[i] ? 1 : 0;
        }
        return count;
    }

    // Adjacent partitions of the same topic share one topic entry. A topic may have several entries, as in Kafka's own answers.
    private int EndOfTopic(int from)
    {
        FetchKey topic = _plan.Partitions[from].State.Key;
        int end = from + 1;
        while (end < _plan.Partitions.Length
            && _plan.Partitions[end].State.Key is var key && key.TopicId == topic.TopicId && key.Topic == topic.Topic)
        {
            end++;
        }
        return end;
    }

    private BrokerErrorCode FirstError(PartitionFetch?[] fetched)
    {
        for (int i = 0; i < fetched.Length; i++)
        {
            if (_outcome.Errors[i] != KafkaErrorCode.None)
            {
                return _outcome.Errors[i] == KafkaErrorCode.TopicAuthorizationFailed ? BrokerErrorCode.TopicNotAuthorized
                    : _outcome.Errors[i] == KafkaErrorCode.NotLeaderOrFollower ? BrokerErrorCode.NotLeader
                    : BrokerErrorCode.UnknownTopic;
            }
            if (fetched[i] is { Error: not BrokerErrorCode.None } failed)
            {
                return failed.Error;
            }
        }
        return BrokerErrorCode.None;
    }
}
