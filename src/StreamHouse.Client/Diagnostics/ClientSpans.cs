using System.Diagnostics;
using System.Globalization;
using StreamHouse.Records;

namespace StreamHouse.Client.Diagnostics;

/// <summary>Makes the client's spans.</summary>
internal static class ClientSpans
{
    /// <summary>The most links of a batch's span.</summary>
    public const int LinksMax = 128;

    private static readonly ActivitySource Source = new(StreamHouseTelemetry.Name);

    /// <summary>Whether anything listens.</summary>
    public static bool AreOn => Source.HasListeners();

    /// <summary>Starts the span of a record. It does not become the current span.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="headers">The record's headers.</param>
    /// <param name="span">The span. Null if it is not sampled.</param>
    /// <returns>The headers to send. A record that already has a context keeps it.</returns>
    public static ReadOnlySpan<RecordHeader> StartSend(string topic, ReadOnlySpan<RecordHeader> headers, out Activity? span)
    {
        Activity? caller = Activity.Current;
        ActivityContext? own = TraceHeaders.Read(headers);
        Activity? started = Source.StartActivity(
            $"send {topic}", own is null ? ActivityKind.Producer : ActivityKind.Client, default(ActivityContext), MessagingTags.Of("send", topic),
            own is { } link ? [new ActivityLink(link)] : null);
        Restore(caller);
        span = started is { IsAllDataRequested: true } ? started : null;

        // Pass on the caller's context even if it is not sampled, so that consumers follow its decision.
        return own is null && (span ?? caller) is { IdFormat: ActivityIdFormat.W3C, Id: { } id } sender
            ? (RecordHeader[])[.. headers, .. TraceHeaders.Create(id, sender.TraceStateString)] : headers;
    }

    /// <summary>Ends the span of a record. The offset is negative if it is unknown.</summary>
    public static void EndSend(Activity span, int? partition, long offset, Exception? error)
    {
        span.SetTag(MessagingTags.Partition, partition?.ToString(CultureInfo.InvariantCulture));
        if (error is not null)
        {
            Fail(span, error);
        }
        else if (offset >= 0)
        {
            span.SetTag(MessagingTags.Offset, offset);
        }
        Activity? current = Activity.Current;
        span.Stop();
        Restore(current);
    }

    /// <summary>Records that a consumer got records after a wait.</summary>
    public static void Received(string topic, int partition, string? group, long count, TimeSpan wait)
    {
        using Activity? span = Source.StartActivity(
            $"receive {topic}", ActivityKind.Client, default(ActivityContext), MessagingTags.Of("receive", topic, partition, group),
            startTime: DateTimeOffset.UtcNow - wait);
        span?.SetTag(MessagingTags.Count, count);
    }

    /// <summary>Starts the span in which the user processes records.</summary>
    public static Activity? StartProcess(string topic, int partition, long offset, ActivityContext parent, List<ActivityLink> links) =>
        Source.StartActivity($"process {topic}", ActivityKind.Consumer, parent, MessagingTags.Of("process", topic, partition), links)
            ?.SetTag(MessagingTags.Offset, offset);

    /// <summary>Starts the span of a handler. Baggage needs an activity to travel on, even if nothing listens.</summary>
    public static Activity? StartHandling(ConsumedRecord record) => record.StartProcessing()
        ?? (ContextHeaders.HasBaggage(record.Headers) ? ContextHeaders.Restore(new Activity("process").Start(), record.Headers) : null);

    /// <summary>Starts the span of a batch handler, with links to the sampled records.</summary>
    public static Activity? StartBatch(ConsumedRecord[] records)
    {
        IEnumerable<ActivityLink> links = records.Select(record => TraceHeaders.Read([.. record.Headers]) ?? default)
            .Where(sender => sender.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)).Take(LinksMax).Select(sender => new ActivityLink(sender));
        return StartProcess(records[0].Topic, records[0].Partition, records[0].Offset, default, [.. links])?.SetTag(MessagingTags.Count, records.Length);
    }

    public static void Fail(Activity? span, Exception error) =>
        span?.SetTag(MessagingTags.Error, MessagingTags.TypeOf(error)).SetStatus(ActivityStatusCode.Error, error.Message).AddException(error);

    // .NET refuses an ended span as the current one.
    private static void Restore(Activity? current) => Activity.Current = current is { IsStopped: false } ? current : null;
}
