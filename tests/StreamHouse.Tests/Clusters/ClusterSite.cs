using System.Net;
using System.Net.Sockets;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Settings;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

/// <summary>The folders, ports, logs and settings of the nodes of one test. A node has a name, and the seeds are a, b and c.</summary>
internal sealed class ClusterSite : IDisposable
{
    public const string Secret = "the secret of a cluster in a test";

    private readonly string _root = TestSite.CreateFolder();
    private readonly TestSite _site;
    private readonly Dictionary<string, (Socket Port, LogLines Log)> _nodes = [];

    public ClusterSite(int voters, TestSite site)
    {
        _site = site;
        Seeds = ["a", .. voters == 1 ? [] : new[] { "b", "c" }];
        File.WriteAllText(PathOf("secret"), Secret);
        Shared =
        [
            "Mode=Cluster", $"Cluster:Voters={voters}", SeedsOf(Seeds), $"Peers:SecretPath={PathOf("secret")}",
            "NodeLog:FrameBytesMax=1048576", .. Tier.IsQuick ? [] : new[] { "ShutdownTimeout=3s" },
            "Cluster:Tick=50ms", "Cluster:ScanInterval=200ms", "Cluster:ReservedBytes=16777216", .. _site.Given,
        ];
    }

    public string[] Seeds { get; }

    /// <summary>The settings of all nodes, as <c>key=value</c>. A later one wins, and one without a value removes its key.</summary>
    public List<string> Shared { get; }

    public static string[] SettingsOf(S3Mock bucket) =>
        ["S3:Bucket=mock", $"S3:EndpointUrl={bucket.Endpoint}", "S3:AllowHttp=true", "S3:AccessKeyId=key", "S3:SecretAccessKey=hidden"];

    public string PathOf(params string[] parts) => Path.Combine([_root, .. parts]);

    public int PortOf(string name) => ((IPEndPoint)Find(name).Port.LocalEndPoint!).Port;

    public string AddressOf(string name) => $"127.0.0.1:{PortOf(name)}";

    public LogLines LogOf(string name) => Find(name).Log;

    public string SeedsOf(params string[] names) => $"Cluster:Seeds={string.Join(',', names.Select(AddressOf))}";

    public TestSite NodeOf(string name, params string[] settings) =>
        _site.In(PathOf(name)).With([$"Cluster:AgentId={name}", $"Peers:Port={PortOf(name)}", .. Shared, .. settings]);

    public StreamHouseServerOptions OptionsOf(string name, params string[] settings) => NodeOf(name, settings).ToOptions(LogOf(name));

    public Surroundings SurroundingsOf(string name, params string[] settings)
    {
        SettingValues values = new(StandardFeatures.Settings);
        foreach ((string key, string text) in OptionsOf(name, settings).Settings)
        {
            values.Add(key, new SettingValue(text, "the test"));
        }
        return new(values.Bind(), LogOf(name));
    }

    public void CopyFolder(string from, string to)
    {
        foreach (string file in Directory.GetFiles(PathOf(from), "*", SearchOption.AllDirectories))
        {
            string target = PathOf(to, Path.GetRelativePath(PathOf(from), file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }

    public void Wipe(string name) => Directory.Delete(PathOf(name), recursive: true);

    /// <summary>Empties a folder as the refusals advise.</summary>
    public void EmptyExceptObjects(string name)
    {
        Array.ForEach(Directory.GetFiles(PathOf(name)), File.Delete);
        foreach (string folder in Directory.GetDirectories(PathOf(name)).Where(path => Path.GetFileName(path) != "objects"))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    public void Dispose()
    {
        foreach ((string name, (Socket port, LogLines log)) in _nodes)
        {
            port.Dispose();
            TestContext.Current.TestOutputHelper?.Write(string.Concat(log.All.TakeLast(40).Select(line => $"{name}: {line}\n")));
        }
        Directory.Delete(_root, recursive: true);
    }

    // A socket that is bound but does not listen keeps the port from other programs, also while the node is stopped. The node can still bind it.
    private (Socket Port, LogLines Log) Find(string name)
    {
        lock (_nodes)
        {
            if (!_nodes.TryGetValue(name, out (Socket Port, LogLines Log) node))
            {
                _nodes[name] = node = (new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp), new());
                node.Port.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            }
            return node;
        }
    }
}
