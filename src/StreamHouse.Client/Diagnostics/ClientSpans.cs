using System.Diagnostics;
using System.Globalization;
using StreamHouse.Records;

namespace StreamHouse.Client.Diagnostics;

/// <summary>Makes the client's spans.</summary>
internal static class ClientSpans
{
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
            span.SetTag(MessagingTags.Error, MessagingTags.TypeOf(error)).SetStatus(ActivityStatusCode.Error, error.Message);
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
        if (AreOn)
        {
            using Activity? span = Source.StartActivity(
                $"receive {topic}", ActivityKind.Client, default(ActivityContext), MessagingTags.Of("receive", topic, partition, group),
                startTime: DateTimeOffset.UtcNow - wait);
            span?.SetTag(MessagingTags.Count, count);
        }
    }

    /// <summary>Starts the span in which the user processes records.</summary>
    public static Activity? StartProcess(string topic, int partition, long offset, ActivityContext parent, List<ActivityLink> links) =>
        Source.StartActivity($"process {topic}", ActivityKind.Consumer, parent, MessagingTags.Of("process", topic, partition), links)
            ?.SetTag(MessagingTags.Offset, offset);

    // .NET refuses an ended span as the current one.
    private static void Restore(Activity? current) => Activity.Current = current is { IsStopped: false } ? current : null;
}
