using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>A search in a topic's records: one page, all pages as server-sent events, or all matches as JSON lines.</summary>
internal sealed class SearchEndpoints(RecordSearch search, EventStreams streams)
{
    private const string EventStream = "text/event-stream", JsonLines = "application/x-ndjson";

    public static void Map(RouteGroupBuilder api)
    {
        RouteGroupBuilder records = api.MapGroup("/topics/{topic}").Needs(RightTo.SearchRecords).WithMetadata(new Metered(QuotaKind.FetchedBytes));
        records.MapGet("/records", (string topic, [AsParameters] SearchParameters query, HttpContext context, SearchEndpoints endpoints) =>
                endpoints.SendPageAsync(context, query.ToRequest(topic)))
            .WithSummary("Browses or searches records, decoded and masked, the newest first. Returns one page and a cursor.")
            .Produces<RecordPage>();
        records.MapGet("/records/events", (string topic, [AsParameters] SearchParameters query, HttpContext context, SearchEndpoints endpoints) =>
                endpoints.SendEventsAsync(context, query.ToRequest(topic)))
            .WithSummary("Sends all pages of a search as server-sent events. With order=live it follows the topic. Resumes at Last-Event-ID.")
            .Produces<RecordPage>(StatusCodes.Status200OK, EventStream);
        records.MapGet("/records/lines", (string topic, [AsParameters] SearchParameters query, HttpContext context, SearchEndpoints endpoints) =>
                endpoints.SendLinesAsync(context, query.ToRequest(topic)))
            .WithSummary("Downloads all matches of a search, one record on each line.")
            .Produces<BrowsedRecord>(StatusCodes.Status200OK, JsonLines);
    }

    private static void WriteEvent(IBufferWriter<byte> output, SearchRecordsResponse page)
    {
        Encoding.UTF8.GetBytes(page.Cursor.Length > 0 ? $"id: {page.Cursor}\ndata: " : "data: ", output);
        PageJson.Write(output, page);

        // A browser would connect again after the last page, unless the page closes the stream at this event.
        output.Write(page.Cursor.Length > 0 ? "\n\n"u8 : "\n\nevent: end\ndata: {}\n\n"u8);
    }

    private static void WriteLines(IBufferWriter<byte> output, SearchRecordsResponse page)
    {
        foreach (ShownRecord record in page.Records)
        {
            record.WriteLine(output);
            output.Write("\n"u8);
        }
    }

    private async Task SendPageAsync(HttpContext context, SearchRecordsRequest request)
    {
        SearchRecordsResponse page = await search.SearchAsync(context.Caller(), request, context.RequestAborted);
        await PageJson.SendAsync(context, PageJson.ContentType, output => PageJson.Write(output, page));
    }

    private async Task SendEventsAsync(HttpContext context, SearchRecordsRequest request)
    {
        request.Cursor = (string?)context.Request.Headers["Last-Event-ID"] ?? request.Cursor;
        try
        {
            await SendAllAsync(context, request, EventStream, WriteEvent);
        }
        catch (BrokerException e) when (context.Response.HasStarted)
        {
            string problem = JsonSerializer.Serialize(Problem.Of(context, e.Code, e.Message), ApiJson.Options);
            await context.Response.WriteAsync($"event: problem\ndata: {problem}\n\n", context.RequestAborted);
        }
    }

    private async Task SendLinesAsync(HttpContext context, SearchRecordsRequest request)
    {
        request.BytesMax = request.BytesMax == 0 ? RecordSearch.FieldBytesMax : request.BytesMax;
        request.Limit = request.Limit == 0 ? RecordSearch.LimitMax : request.Limit;
        try
        {
            await SendAllAsync(context, request, JsonLines, WriteLines);
        }
        catch (BrokerException) when (context.Response.HasStarted)
        {
            // The client must not take the lines so far for all of them.
            context.Abort();
        }
    }

    private async Task SendAllAsync(
        HttpContext context, SearchRecordsRequest request, string contentType, Action<IBufferWriter<byte>, SearchRecordsResponse> write)
    {
        using EventStreams.Place place = streams.Enter();
        try
        {
            do
            {
                await context.Caller().WaitForQuotaAsync(QuotaKind.FetchedBytes, TimeSpan.MaxValue, context.RequestAborted);
                SearchRecordsResponse page = await search.SearchAsync(context.Caller(), request, context.RequestAborted);
                await PageJson.SendAsync(context, contentType, output => write(output, page));
                request.Cursor = page.Cursor;
            }
            while (request.Cursor.Length > 0);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has cancelled the search.
        }
    }
}
