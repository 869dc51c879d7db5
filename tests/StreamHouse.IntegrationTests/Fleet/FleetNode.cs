using System.Net;
using System.Text;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>One server of a fleet. It keeps its name and its addresses when it starts again.</summary>
internal sealed class FleetNode : IAsyncDisposable
{
    private readonly string _folder = TestSite.CreateFolder();
    private readonly TestSite _site;
    private readonly Dictionary<string, string> _environment;
    private readonly StringBuilder _earlierLogs = new();
    private readonly IPAddress _network;
    private readonly int _grpc = FreePorts.Next();
    private readonly int _peerPort = FreePorts.Next();
    private readonly Dictionary<FleetNode, TcpProxy> _peers = [];
    private readonly List<TcpProxy> _grpcLinks = [];
    private ServerProcess? _process;

    /// <param name="number">Its number in the fleet, from 1.</param>
    /// <param name="isApi">Whether it leads no partitions.</param>
    /// <param name="site">Settings of all servers.</param>
    /// <param name="bucket">The environment variables that name the bucket.</param>
    /// <param name="database">PostgreSQL.</param>
    public FleetNode(int number, bool isApi, TestSite site, Dictionary<string, string> bucket, Uri database)
    {
        Name = $"node-{number}";
        IsApi = isApi;
        int kafka = FreePorts.Next();
        Kafka = $"127.0.0.1:{kafka}";
        Grpc = $"http://127.0.0.1:{_grpc}";
        Http = new Uri($"http://127.0.0.1:{FreePorts.Next()}");
        Database = new TcpProxy(database.Port);
        Bucket = new FaultyProxy(bucket["AWS_ENDPOINT_URL"]);
        _environment = new Dictionary<string, string>(bucket)
        {
            ["AGENT_ID"] = Name,
            ["AWS_ENDPOINT_URL"] = Bucket.Endpoint,
            ["DATABASE_URL"] = $"postgres://{database.UserInfo}@127.0.0.1:{Database.Port}{database.AbsolutePath}",
        };
        _site = site.In(_folder).With(isApi ? ["Role=Api"] : []).With(
            $"GrpcPort={_grpc}", $"Peers:Port={_peerPort}", $"HttpPort={Http.Port}", $"KafkaPort={kafka}", "AdvertisedHost=localhost",
            $"Kafka:AdvertisedListeners=internal://{Kafka}", $"EndpointsFile={Path.Combine(_folder, "endpoints.json")}");

        // All servers advertise "localhost", where clients reach them directly. For each server, that name means an address with links to the others.
        _network = IPAddress.Parse($"127.0.77.{number}");
        File.WriteAllText(Hosts, $"{_network} localhost\n");
    }

    public string Name { get; }

    /// <summary>Whether it leads no partitions.</summary>
    public bool IsApi { get; }

    public string Kafka { get; }

    public string Grpc { get; }

    public Uri Http { get; }

    /// <summary>Its connections to PostgreSQL.</summary>
    public TcpProxy Database { get; }

    /// <summary>Its connections to the bucket.</summary>
    public FaultyProxy Bucket { get; }

    /// <summary>The connections of other servers to its peer port.</summary>
    public IReadOnlyDictionary<FleetNode, TcpProxy> Peers => _peers;

    public ServerProcess Process => _process ?? throw new InvalidOperationException($"{Name} does not run.");

    public bool IsRunning => _process is not null;

    /// <summary>The log of all its runs.</summary>
    public string Log => _earlierLogs + (_process?.Log ?? "");

    /// <summary>The environment variables of its next start.</summary>
    public IDictionary<string, string> Variables => _environment;

    /// <summary>The program of its next start.</summary>
    public string Executable { get; set; } = ServerProcess.Executable;

    /// <summary>Shell commands that run before its next start, in its mount namespace. They contain no single quotes. $2 is its folder.</summary>
    public string Prelude { get; set; } = "true";

    private string Hosts => Path.Combine(_folder, "hosts");

    /// <summary>Lets another server connect to this one.</summary>
    public void Admit(FleetNode peer)
    {
        _peers.Add(peer, LinkTo(_peerPort));

        // Consoles and servers of 0.6.0 use the gRPC port.
        _grpcLinks.Add(LinkTo(_grpc));

        TcpProxy LinkTo(int port) => new(port, new IPEndPoint(peer._network, port));
    }

    public async Task StartAsync()
    {
        Launch();
        await Process.WaitUntilReadyAsync();
    }

    /// <summary>Starts the process, and does not wait.</summary>
    public void Launch()
    {
        if (_earlierLogs.Length > 0)
        {
            ForEachPeer(link => link.Accept());
        }
        _process = _site.LaunchProcess(
            _environment,
            shell: $"exec unshare --mount sh -c 'mount --bind {Hosts} /etc/hosts && {Prelude} && exec \"$0\" \"$@\"' '{Executable}' \"$@\"");
    }

    /// <summary>Kills the process with SIGKILL.</summary>
    public async Task KillAsync()
    {
        await Process.KillAsync();
        await EndAsync();
    }

    /// <summary>Stops the process with SIGTERM, and checks that it ended without an error.</summary>
    public async Task StopAsync()
    {
        (await Process.StopAsync()).ShouldBe(0, Process.Log);
        await EndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        ForEachPeer(link => link.Dispose());
        Database.Dispose();
        Bucket.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task EndAsync()
    {
        ForEachPeer(link => link.Refuse());
        _earlierLogs.Append(_process!.Log).AppendLine("--- ended");
        await _process.DisposeAsync();
        _process = null;
    }

    private void ForEachPeer(Action<TcpProxy> action)
    {
        foreach (TcpProxy link in _peers.Values.Concat(_grpcLinks))
        {
            action(link);
        }
    }
}
