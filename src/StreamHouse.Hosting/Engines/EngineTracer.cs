using System.Diagnostics;
using System.Globalization;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;
using StreamHouse.Records;
using StreamHouse.Services.Tracing;

namespace StreamHouse.Hosting.Engines;

/// <summary>Decides which batches and fetches get spans, and finds their parents. ADR 0016 explains the limits.</summary>
internal sealed class EngineTracer(ActivitySource source, TelemetryOptions options, TimeProvider clock) : ITracer
{
    private const int RecordsSearchedMax = 1000;
    private const int ContextsMax = 32;
    private const int ForwardedDecompressedBytesMax = 128 * 1024;

    private readonly TraceBudget _appends = new(options.TracesPerSecondMax, clock);
    private readonly TraceBudget _searches = new(options.TracesPerSecondMax, clock);
    private readonly TraceBudget _fetches = new(options.TracesPerSecondMax, clock);

    /// <summary>Names the topics. Null until the engine has started.</summary>
    public ITopicCatalog? Topics { get; set; }

    // The span of a sampled HTTP or gRPC request. Streams and Kafka connections have none.
    private static ActivityContext? Request => Activity.Current is { Recorded: true, IsStopped: false } request ? request.Context : null;

    public IAppendTrace? StartAppend(in AppendRequest request, RecordReader records)
    {
        if (_appends.IsSpent)
        {
            return null;
        }
        List<ActivityContext>? senders = FindSenders(records);
        ActivityContext parent = ContextOf(request.Hop) ?? Request ?? senders?[0] ?? default;
        if (source.Begin("produce", KindBelow(parent), parent) is not { } span || !_appends.TryTake())
        {
            return null;
        }
        foreach (ActivityContext sender in senders ?? [])
        {
            if (sender.TraceId != parent.TraceId)
            {
                span.AddLink(new ActivityLink(sender));
            }
        }
        return new AppendTrace(Describe(span, request.Partition, request.Batch.Length));
    }

    // An API server has no other reason to read records, so it reads only a few batches. The leader finds the contexts in the others.
    public IAppendTrace? StartForward(in AppendRequest request)
    {
        ReadOnlySpan<byte> batch = request.Batch.Span;
        if (batch.Length < RecordBatchLayout.Records
            || (batch.Length > ForwardedDecompressedBytesMax && new RecordBatchView(batch).Codec != CompressionCodec.None)
            || !_searches.TryTake())
        {
            return StartAppend(request, default);
        }
        using RecordBatchReader reader = new(ForwardedDecompressedBytesMax);
        return StartAppend(request, reader.TryOpen(batch, out RecordReader records) == RecordBatchError.None ? records : default);
    }

    public void Fetched(FetchResult result, TimeSpan duration)
    {
        if (_fetches.IsSpent)
        {
            return;
        }
        PartitionFetch? named = null;
        long bytes = 0;
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            PartitionFetch partition = result.Partitions[i];
            bytes += partition.Bytes;
            named = partition.Error != BrokerErrorCode.None || (named is null && partition.Bytes > 0) ? partition : named;
        }

        // The empty fetches of idle consumers get no span.
        ActivityContext parent = Request ?? default;
        if (named is not null && source.Begin("fetch", KindBelow(parent), parent, duration) is { } span && _fetches.TryTake())
        {
            Describe(span, named.Partition, bytes).SetTag("streamhouse.partitions", result.Partitions.Count).End(named.Error, named.Message);
        }
    }

    private static ActivityKind KindBelow(ActivityContext parent) =>
        parent.IsRemote || parent == default ? ActivityKind.Server : ActivityKind.Internal;

    private static ActivityContext? ContextOf(RemoteSpan? hop) =>
        hop is not null && ActivityContext.TryParse(hop.TraceParent, hop.TraceState, isRemote: true, out ActivityContext context) ? context : null;

    private static List<ActivityContext>? FindSenders(RecordReader records)
    {
        List<ActivityContext>? senders = null;
        for (int i = 0, found = 0; i < RecordsSearchedMax && found < ContextsMax && records.Read(); i++)
        {
            if (records.Current.HeaderCount > 0 && TraceHeaders.ReadSampled(records.Current.Headers) is { } sender)
            {
                found++;
                if (!(senders ??= []).Contains(sender))
                {
                    senders.Add(sender);
                }
            }
        }
        return senders;
    }

    private Activity Describe(Activity span, TopicPartition partition, long bytes)
    {
        string? topic = Topics?.Find(partition.Topic)?.Name;
        span.DisplayName = topic is null ? span.OperationName : $"{span.OperationName} {topic}";
        return span.SetTag("messaging.system", "streamhouse")
            .SetTag("messaging.operation.name", span.OperationName)
            .SetTag("messaging.destination.name", topic)
            .SetTag("messaging.destination.partition.id", partition.Partition.ToString(CultureInfo.InvariantCulture))
            .SetTag("streamhouse.bytes", bytes);
    }
}
