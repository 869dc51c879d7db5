namespace StreamHouse.Tests.Http;

/// <summary>Reads server-sent events as the HTML standard describes.</summary>
internal sealed class EventStream : IAsyncDisposable
{
    private readonly HttpResponseMessage _response;
    private readonly StreamReader _reader;
    private readonly CancellationTokenSource _timeout = new(Eventually.Limit);

    private EventStream(HttpResponseMessage response, Stream stream)
    {
        _response = response;
        _reader = new StreamReader(stream);
    }

    public static Task<EventStream> OpenAsync(HttpTestServer server, string path, string? lastEventId = null) =>
        OpenAsync(server.Client, path, lastEventId);

    public static async Task<EventStream> OpenAsync(HttpClient client, string path, string? lastEventId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        if (lastEventId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastEventId);
        }
        HttpResponseMessage response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        response.StatusCode.ShouldBe(System.Net.HttpStatusCode.OK);
        response.Content.Headers.ContentType!.MediaType.ShouldBe("text/event-stream");
        response.Headers.GetValues("X-Accel-Buffering").ShouldBe(["no"]);
        return new EventStream(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Reads the next event with data. Null at the end of the stream.</summary>
    public async Task<ServerEvent?> ReadAsync()
    {
        string id = "", kind = "message";
        string? data = null;
        while (await ReadLineAsync() is { } line)
        {
            if (line.Length == 0)
            {
                if (data is not null)
                {
                    return new ServerEvent(id, kind, data);
                }
                continue;
            }
            int colon = line.IndexOf(':');
            string value = line[(colon + 1)..].TrimStart(' ');
            switch (line[..colon])
            {
                case "id":
                    id = value;
                    break;
                case "event":
                    kind = value;
                    break;
                case "data":
                    data = data is null ? value : data + "\n" + value;
                    break;
                default:
                    break;
            }
        }
        return null;
    }

    /// <summary>Reads the next line, including comments.</summary>
    public async Task<string?> ReadLineAsync() => await _reader.ReadLineAsync(_timeout.Token);

    public ValueTask DisposeAsync()
    {
        _reader.Dispose();
        _response.Dispose();
        _timeout.Dispose();
        return ValueTask.CompletedTask;
    }
}

internal sealed record ServerEvent(string Id, string Kind, string Data)
{
    public System.Text.Json.Nodes.JsonNode Json => System.Text.Json.Nodes.JsonNode.Parse(Data)!;

    /// <summary>The partitions and offsets in the id.</summary>
    public string Offsets => string.Join(',', Id.Split('@')[0].Split(',').Select(position => position[..position.LastIndexOf(':')]));

    public string Value => (string)Json["value"]!;
}
