// A key-value store in three processes. It keeps every acknowledged write, and serves requests while any two of them run. See README.md.
using System.Net;
using Microsoft.AspNetCore.Http.Features;
using ReplicatedStore;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { Args = args });
IConfiguration settings = builder.Configuration.AddEnvironmentVariables("STORE_").AddCommandLine(args).Build();

// Node 1 has the first address of each list, node 2 the second, and so on.
IPEndPoint[] raft = Addresses(settings["raft"] ?? "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003");
IPEndPoint[] http = Addresses(settings["http"] ?? "127.0.0.1:8001,127.0.0.1:8002,127.0.0.1:8003");
if (!int.TryParse(settings["node"], out int node) || node < 1 || node > raft.Length || http.Length != raft.Length
    || settings["folder"] is not { } folder)
{
    Console.Error.WriteLine("usage: ReplicatedStore --node 1|2|3 --folder FOLDER [--raft IP:PORT,IP:PORT,IP:PORT] [--http IP:PORT,IP:PORT,IP:PORT]");
    return 2;
}
NodeId[] voters = [.. Enumerable.Range(1, raft.Length).Select(n => new NodeId(n))];

builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
{
    kestrel.Listen(http[node - 1]);
    kestrel.Limits.MaxRequestBodySize = 64 << 10;
});
builder.Logging.AddSimpleConsole(console => console.SingleLine = true).AddFilter("Microsoft", LogLevel.Warning);
await using WebApplication app = builder.Build();
Store store = new();
try
{
    RaftHostOptions options = new()
    {
        ClusterId = "replicated-store",
        Node = voters[node - 1],
        Listen = raft[node - 1],
        Peers = voters.Where(v => v.Value != node).ToDictionary(v => v, EndPoint (v) => raft[v.Value - 1]),
        SnapshotAfterBytes = settings.GetValue("snapshot-after-bytes", 1 << 20),
        Loggers = app.Services.GetRequiredService<ILoggerFactory>(),
    };
    await using RaftHost host = await RaftHost.StartAsync(options, new FileLog(folder), CancellationToken.None);
    RaftGroup group = host.AddGroup(1, voters, store);
    app.Run(context => ServeAsync(context, group));

    // The host completes only if it fails, for example because the disk does. The process must end then.
    await await Task.WhenAny(app.RunAsync(), host.Completion);
    return 0;
}
catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or InvalidDataException or ReplicaException)
{
    Console.Error.WriteLine(e.Message);
    return 1;
}

async Task ServeAsync(HttpContext context, RaftGroup group)
{
    (int status, string text) = await AnswerAsync(context, group);
    context.Response.StatusCode = status;
    await context.Response.WriteAsync(text + "\n");
}

async Task<(int Status, string Text)> AnswerAsync(HttpContext context, RaftGroup group)
{
    HttpRequest request = context.Request;
    string? key = request.Path.Value is ['/', 'k', 'e', 'y', 's', '/', _, ..] path ? path["/keys/".Length..] : null;
    using var patience = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
    patience.CancelAfter(TimeSpan.FromSeconds(2));
    try
    {
        switch (request.Method)
        {
            case "GET" when request.Path == "/leader":
                return group.Leader is { } leader ? (200, $"{leader.Value}") : (503, "There is no leader. Try again.");
            case "GET" when key is not null:
                // After the barrier, the store contains every write that was acknowledged before this request. This works on any node.
                await group.ReadBarrierAsync(patience.Token);
                return store.Get(key) is { } value ? (200, value) : (404, "The key does not exist.");
            case "PUT" or "DELETE" when key is not null:
                string? body = request.Method == "PUT" ? await new StreamReader(request.Body).ReadToEndAsync(patience.Token) : null;
                return await group.ProposeAsync(new Change(key, body, request.Query["if"]).Encode(), patience.Token) switch
                {
                    Outcome.Changed => (200, "ok"),
                    Outcome.OtherValue => (412, "The key has another value."),
                    _ => (507, "The store is full. Delete some keys."),
                };
            default:
                return (404, "Use GET, PUT or DELETE with /keys/NAME, or GET /leader.");
        }
    }
    catch (ReplicaException e) when (e is { Error: ReplicaError.NotLeader, Leader: { } leader })
    {
        // The path is already decoded. The leader must get the original, or it would decode the key twice.
        context.Response.Headers.Location = $"http://{http[leader.Value - 1]}{context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}";
        return (307, e.Message);
    }
    catch (BadHttpRequestException e)
    {
        return (e.StatusCode, e.Message);
    }
    catch (ReplicaException e) when (e.Error != ReplicaError.OutcomeUnknown)
    {
        return (503, e.Message);
    }
    catch (Exception e) when (e is ReplicaException or OperationCanceledException)
    {
        return (504, "No majority has answered. A write may still take effect.");
    }
}

static IPEndPoint[] Addresses(string list) =>
    [.. list.Split(',').Select(a => IPEndPoint.TryParse(a, out IPEndPoint? found) ? found : null).OfType<IPEndPoint>()];
