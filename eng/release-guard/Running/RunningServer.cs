using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>A server of any version on free loopback ports, and its clients. Disposal kills it.</summary>
public sealed class RunningServer : IAsyncDisposable
{
    /// <summary>The password of all users in the recorded data. It protects nothing.</summary>
    public const string Password = "recorded-test-data";

    private readonly Programs _programs;
    private readonly IServerHost _host;
    private readonly HttpClient _http = new();
    private RunningServer? _nextNode;
    private Task? _killed;

    private RunningServer(Programs programs, Features features, string folder, IServerHost host)
    {
        (_programs, Features, Folder, _host) = (programs, features, folder, host);
        if (features.HasFlag(Features.Logins))
        {
            _http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{Password}")));
        }
    }

    public Features Features { get; }

    /// <summary>The data folder.</summary>
    public string Folder { get; }

    /// <summary>The content of <c>endpoints.json</c>.</summary>
    public JsonNode Endpoints { get; private set; } = null!;

    /// <summary>This server, and the other nodes of its cluster.</summary>
    public IReadOnlyList<RunningServer> Nodes => [this, .. _nextNode?.Nodes ?? []];

    /// <summary>Starts a server, and waits until it is ready. With logins, the clients are the user <c>admin</c>.</summary>
    /// <param name="settings">Settings as <c>Key=Value</c>.</param>
    public static async Task<RunningServer> StartAsync(Programs programs, Features features, string folder, IEnumerable<string> settings)
    {
        IServerHost host = programs.Embed?.Invoke(folder, settings) ?? new ProcessHost(programs.Server, folder, settings);
        RunningServer server = new(programs, features, folder, host);
        try
        {
            server.Endpoints = await host.AwaitEndpointsAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits for the nodes of a cluster, and returns the first. Stopping, killing or disposing it does the same to the others.</summary>
    internal static async Task<RunningServer> JoinAsync(Task<RunningServer>[] starts)
    {
        try
        {
            RunningServer[] nodes = await Task.WhenAll(starts);
            foreach ((RunningServer node, RunningServer next) in nodes.Zip(nodes[1..]))
            {
                node._nextNode = next;
            }
            return nodes[0];
        }
        catch
        {
            await Task.WhenAll(starts.Where(start => start.IsCompletedSuccessfully).Select(async start => await (await start).DisposeAsync()));
            throw;
        }
    }

    /// <summary>The settings for the first start, which turn logins on.</summary>
    public static string[] FirstSettings => ["Security:CreateAdmin=true", $"Security:AdminPassword={Password}"];

    /// <summary>The settings that give another server a link to this one.</summary>
    public string[] LinkSettings(string name) =>
        [$"Links:{name}:Address={Endpoints["kafka"]}", $"Links:{name}:User=admin", $"Links:{name}:Password={Password}", "Regions:SyncInterval=500ms"];

    /// <summary>Runs streamctl with a timeout that suits a busy machine.</summary>
    public Task<CommandResult> StreamctlAsync(string line) => StreamctlVerbatimAsync($"{line} --timeout {Command.Patience.TotalSeconds}s");

    /// <summary>Runs streamctl. Spaces separate the arguments. Its input is the password.</summary>
    public Task<CommandResult> StreamctlVerbatimAsync(string line)
    {
        Dictionary<string, string> environment = new()
        {
            ["STREAMHOUSE_ADDR"] = (string)Endpoints["grpc"]!, ["XDG_CONFIG_HOME"] = Path.Combine(Folder, "contexts"),
        };
        if (Features.HasFlag(Features.Logins))
        {
            (environment["STREAMHOUSE_USER"], environment["STREAMHOUSE_PASSWORD"]) = ("admin", Password);
        }
        return _programs.Streamctl(line.Split(' '), Password + "\n", environment);
    }

    /// <summary>Sends an HTTP request, with an optional JSON body. In a cluster, it finds the node that is responsible.</summary>
    public async Task<(int Status, string Body)> SendAsync(string method, string path, string? json = null)
    {
        using HttpRequestMessage request = new(new HttpMethod(method), new Uri(new Uri((string)Endpoints["http"]!), path));
        request.Content = json is null ? null : new StringContent(json, new MediaTypeHeaderValue("application/json"));
        using HttpResponseMessage response = await _http.SendAsync(request);
        return response.StatusCode == HttpStatusCode.MisdirectedRequest && _nextNode is not null
            ? await _nextNode.SendAsync(method, path, json)
            : ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends an HTTP request that must succeed, and returns the response's body.</summary>
    public async Task<string> CallAsync(string method, string path, string? json = null)
    {
        (int status, string body) = await SendAsync(method, path, json);
        return status < 300 ? body : throw new InvalidOperationException($"{method} {path} returned {status}: {body}");
    }

    /// <summary>The settings for a Kafka client.</summary>
    public ClientConfig Kafka(string user = "admin")
    {
        ClientConfig config = new() { BootstrapServers = (string)Endpoints["kafka"]!, ClientId = "recorder" };
        config.Set("log_level", "0");
        if (Features.HasFlag(Features.Logins))
        {
            (config.SecurityProtocol, config.SaslMechanism) = (SecurityProtocol.SaslPlaintext, SaslMechanism.ScramSha512);
            (config.SaslUsername, config.SaslPassword) = (user, Password);
        }
        return config;
    }

    /// <summary>Stops the server with SIGTERM, and returns its exit code: in a cluster, the highest one.</summary>
    public async Task<int> StopAsync() => (await Task.WhenAll(Nodes.Select(node => node._host.StopAsync()))).Max();

    /// <summary>Ends the server with SIGKILL. An embedded one stops instead.</summary>
    public Task KillAsync() => _killed ??= Task.WhenAll(_host.DisposeAsync().AsTask(), _nextNode?.KillAsync() ?? Task.CompletedTask);

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await (_nextNode?.DisposeAsync() ?? default);
        _http.Dispose();
    }
}
