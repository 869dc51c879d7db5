using System.Diagnostics;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>A real load balancer in front of a fleet's API servers. Its configuration is that of the guide, with the addresses of the test.</summary>
internal sealed partial class LoadBalancer : IAsyncDisposable
{
    public const string Page = "docs/operate/load-balancing.md";

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-balancer-").FullName;
    private readonly Process _process;

    private LoadBalancer(TestFleet fleet, string language, string program, params string[] args)
    {
        RequiredTools.Require(program);
        int grpc = FreePorts.Next();
        int http = FreePorts.Next();
        int kafka = FreePorts.Next();
        (Grpc, Http, Kafka) = ($"http://127.0.0.1:{grpc}", new Uri($"http://127.0.0.1:{http}"), $"127.0.0.1:{kafka}");
        string text = GuidePages.BlocksOf(Page).Single(b => b.Language == language).Text;
        foreach ((int number, FleetNode server) in fleet.Servers.Index())
        {
            string name = $"api-{number + 1}.example.org";
            text = text.Replace($"{name}:50051", new Uri(server.Grpc).Authority, StringComparison.Ordinal)
                .Replace($"{name}:8080", server.Http.Authority, StringComparison.Ordinal)
                .Replace($"{name}:9092", server.Kafka, StringComparison.Ordinal);
            text = Regex.Replace(text, $"(server api-{number + 1} .*port) 8080", $"${{1}} {server.Http.Port}");
        }
        text = text.Replace("\nhttp {", "\nhttp {\n  access_log off;", StringComparison.Ordinal);
        text = OwnPort().Replace(text, m => $"{m.Groups[1]} 127.0.0.1:{m.Groups[2].Value switch { "50051" => grpc, "8080" => http, _ => kafka }}");
        string file = Path.Combine(_folder, "balancer.conf");
        File.WriteAllText(file, language == "haproxy" ? $"global\n  stats socket {StatisticsSocket}\n{text}" : text);
        _process = Process.Start(program, [.. args, file]);
    }

    /// <summary>Its address for gRPC clients.</summary>
    public string Grpc { get; }

    /// <summary>Its address for HTTP clients.</summary>
    public Uri Http { get; }

    /// <summary>Its address for Kafka clients.</summary>
    public string Kafka { get; }

    private string StatisticsSocket => Path.Combine(_folder, "statistics");

    public static Task<LoadBalancer> StartHaProxyAsync(TestFleet fleet) =>
        ReadyAsync(new LoadBalancer(fleet, "haproxy", "/usr/sbin/haproxy", "-db", "-f"), balancer => balancer.UntilAllPassChecksAsync());

    public static Task<LoadBalancer> StartNginxAsync(TestFleet fleet) => ReadyAsync(
        new LoadBalancer(fleet, "nginx", "/usr/sbin/nginx", "-e", "stderr", "-g", "daemon off; pid /dev/null;", "-c"),
        balancer => balancer.UntilListeningAsync());

    /// <summary>
    /// Waits until HAProxy has seen every server ready. A request that succeeds does not show that: a new HAProxy uses all servers, and drops
    /// each one that fails its first check.
    /// </summary>
    public Task UntilAllPassChecksAsync() => UntilAsync(async () =>
    {
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(StatisticsSocket));
        await socket.SendAsync("show stat\n"u8.ToArray());
        using StreamReader reader = new(new NetworkStream(socket));
        string[] servers = [.. (await reader.ReadToEndAsync()).Split('\n').Where(line => line.Contains(",api-", StringComparison.Ordinal))];
        servers.ShouldNotBeEmpty();
        return servers.FirstOrDefault(line => !Regex.IsMatch(line, ",UP,.*L7OK"));
    });

    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync(CancellationToken.None);
        _process.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<LoadBalancer> ReadyAsync(LoadBalancer balancer, Func<LoadBalancer, Task> untilReady)
    {
        try
        {
            await untilReady(balancer);
            return balancer;
        }
        catch
        {
            await balancer.DisposeAsync();
            throw;
        }
    }

    private static async Task UntilAsync(Func<Task<string?>> findFault) => await Eventually.ValueAsync(
        async () =>
        {
            try
            {
                return await findFault();
            }
            catch (SocketException e)
            {
                return e.Message;
            }
        },
        fault => fault is null);

    private Task UntilListeningAsync() => UntilAsync(async () =>
    {
        using TcpClient client = new();
        await client.ConnectAsync(Http.Host, Http.Port);
        return null;
    });

    [GeneratedRegex(@"(bind|listen) :?(50051|8080|9092)\b")]
    private static partial Regex OwnPort();
}
