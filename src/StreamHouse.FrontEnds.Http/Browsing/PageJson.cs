using System.Buffers;
using System.Text.Json;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Budgets;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>Writes pages of records, each as one line of JSON.</summary>
internal static class PageJson
{
    public const string ContentType = "application/json; charset=utf-8";

    public static void Write(IBufferWriter<byte> output, SearchRecordsResponse page) => Write(output, page.Records, json =>
    {
        json.WriteNumber("scanned", page.Scanned);
        json.WriteNumber("remaining", page.Remaining);
        json.WriteNumber("partitionsLeft", page.PartitionsLeft);
        json.WriteNumber("partlySearched", page.PartlySearched);
        if (page.Cursor.Length > 0)
        {
            json.WriteString("cursor", page.Cursor);
        }
    });

    public static void Write(IBufferWriter<byte> output, LookupRecordsResponse found) =>
        Write(output, found.Records, json => json.WriteNumber("answered", found.Answered));

    /// <summary>Sends a response, or a part of it. Its memory counts until the client has received it.</summary>
    public static async Task SendAsync(HttpContext context, string contentType, Action<IBufferWriter<byte>> write)
    {
        if (!context.Response.HasStarted)
        {
            context.Response.BeginStream(contentType);
        }
        using PooledWriter bytes = new();
        write(bytes);
        using IDisposable counted = context.RequestServices.GetRequiredService<ResponseMemory>().Hold(bytes.BytesWhileSent, context);
        await context.Response.Body.WriteAsync(bytes.Written, context.RequestAborted);
    }

    private static void Write(IBufferWriter<byte> output, IEnumerable<ShownRecord> records, Action<Utf8JsonWriter> writeRest)
    {
        using Utf8JsonWriter json = new(output, ShownRecordJson.Options);
        json.WriteStartObject();
        json.WriteStartArray("records");
        foreach (ShownRecord record in records)
        {
            record.Write(json);
        }
        json.WriteEndArray();
        writeRest(json);
        json.WriteEndObject();
    }
}
