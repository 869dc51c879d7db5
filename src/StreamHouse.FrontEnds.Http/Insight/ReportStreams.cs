using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using StreamHouse.Contracts.Insight;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Insight;

/// <summary>Sends a report as server-sent events: at once, and after each change. A slow client misses reports, so none queue up.</summary>
internal sealed class ReportStreams(HttpApiOptions options, EventStreams streams, IHostApplicationLifetime lifetime, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(ActivitySample.StepSeconds);

    /// <param name="context">The request.</param>
    /// <param name="right">The stream ends when the caller loses this right on the cluster. Null if it needs none.</param>
    /// <param name="read">Reads the report.</param>
    /// <param name="json">Serializes it.</param>
    public async Task FollowAsync<T>(HttpContext context, Right? right, Func<CancellationToken, Task<T>> read, JsonTypeInfo<T> json)
    {
        using EventStreams.Place place = streams.Enter();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        try
        {
            // Read before the headers are set, so that an invalid parameter gets a problem document.
            string report = JsonSerializer.Serialize(await read(ending.Token), json);
            context.Response.BeginStream("text/event-stream");
            (string? sent, long sentAt) = (null, clock.GetTimestamp());
            while (!context.Caller().HasEnded && (right is null || context.Caller().Check(right)))
            {
                if (report != sent || clock.GetElapsedTime(sentAt) >= options.EventHeartbeatInterval)
                {
                    await context.Response.WriteAsync(report != sent ? $"data: {report}\n\n" : ": heartbeat\n\n", ending.Token);
                    (sent, sentAt) = (report, clock.GetTimestamp());
                }
                await Task.Delay(Interval, clock, ending.Token);
                report = JsonSerializer.Serialize(await read(ending.Token), json);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client disconnected or the server is stopping. The client's next stream begins with a whole report.
        }
    }
}
