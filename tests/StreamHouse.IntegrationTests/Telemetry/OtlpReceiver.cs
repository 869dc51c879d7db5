using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Services.Listening;

namespace StreamHouse.IntegrationTests.Telemetry;

/// <summary>A span as a collector gets it. The resource is a list of <c>key=value</c>.</summary>
internal sealed record ReceivedSpan(string Name, string Trace, string Id, string Parent, string[] Resource);

/// <summary>A collector that decodes OTLP by the field numbers of its specification.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly WebListener _listener;
    private readonly bool _isGrpc;

    public OtlpReceiver(bool isGrpc)
    {
        _isGrpc = isGrpc;
        _listener = new WebListener(
            new("OTLP", "", new(IPAddress.Loopback, 0), 100), NullLoggerFactory.Instance,
            services => services.Configure<KestrelServerOptions>(
                kestrel => kestrel.ConfigureEndpointDefaults(listen => listen.Protocols = isGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1)),
            app => app.Run(ReceiveAsync));
    }

    public ConcurrentQueue<ReceivedSpan> Spans { get; } = new();

    public ConcurrentQueue<string> Metrics { get; } = new();

    public ConcurrentQueue<string> Logs { get; } = new();

    /// <summary>Starts to listen. Returns the variables that make a server export here.</summary>
    public async Task<Dictionary<string, string>> StartAsync() => new()
    {
        ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://{await _listener.StartAsync(CancellationToken.None)}",
        ["OTEL_EXPORTER_OTLP_PROTOCOL"] = _isGrpc ? "grpc" : "http/protobuf",
        ["OTEL_EXPORTER_OTLP_HEADERS"] = "tenant=tests",
        ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "60000",
        ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
        ["OTEL_BLRP_SCHEDULE_DELAY"] = "100",
        ["OTEL_METRIC_EXPORT_INTERVAL"] = "1000",
    };

    /// <summary>Waits for an item.</summary>
    public static async Task<T> FindAsync<T>(ConcurrentQueue<T> received, Func<T, bool> matches)
    {
        await Eventually.TrueAsync(() => received.Any(matches), explain: () => $"Received only:\n{string.Join('\n', received.Distinct())}");
        return received.First(matches);
    }

    /// <summary>Waits for spans with these names, each the child of the one before. Returns the last.</summary>
    public async Task<ReceivedSpan> FollowAsync(string traceParent, params string[] names)
    {
        ReceivedSpan span = new("", traceParent.Split('-')[1], traceParent.Split('-')[2], "", []);
        foreach (string name in names)
        {
            span = await FindAsync(Spans, s => s.Trace == span.Trace && s.Parent == span.Id && s.Name.EndsWith(name, StringComparison.Ordinal));
        }
        return span;
    }

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    // Follows a path of length-delimited fields.
    private static List<ByteString> Fields(ByteString message, params int[] path)
    {
        List<ByteString> found = [];
        using CodedInputStream input = message.CreateCodedInput();
        while (input.ReadTag() is var tag and not 0)
        {
            if (WireFormat.GetTagFieldNumber(tag) != path[0])
            {
                input.SkipLastField();
                continue;
            }
            found.AddRange(path.Length == 1 ? [input.ReadBytes()] : Fields(input.ReadBytes(), path[1..]));
        }
        return found;
    }

    private static string Text(ByteString message, params int[] path) => string.Concat(Fields(message, path).Select(f => f.ToStringUtf8()));

    private static string Hex(ByteString message, int field) => string.Concat(Fields(message, field).Select(f => Convert.ToHexStringLower(f.Span)));

    private async Task ReceiveAsync(HttpContext context)
    {
        context.Request.Headers["tenant"].ToString().ShouldBe("tests");
        ByteString body = await ByteString.FromStreamAsync(context.Request.Body);
        string path = context.Request.Path;
        foreach (ByteString resource in Fields(_isGrpc ? ByteString.CopyFrom(body.Span[5..]) : body, 1))
        {
            string[] attributes = [.. Fields(resource, 1, 1).Select(a => $"{Text(a, 1)}={Text(a, 2, 1)}")];
            Fields(resource, 2, 2).ForEach(
                path.Contains("trace", StringComparison.Ordinal) ? s => Spans.Enqueue(new(Text(s, 5), Hex(s, 1), Hex(s, 2), Hex(s, 4), attributes))
                : path.Contains("metrics", StringComparison.Ordinal) ? metric => Metrics.Enqueue(Text(metric, 1))
                : line => Logs.Enqueue(Text(line, 5, 1)));
        }
        if (_isGrpc)
        {
            context.Response.ContentType = "application/grpc";
            await context.Response.Body.WriteAsync(new byte[5]);
            context.Response.AppendTrailer("grpc-status", "0");
        }
    }
}
