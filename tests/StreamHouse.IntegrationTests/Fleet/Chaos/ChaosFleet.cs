using System.Data.Common;
using System.Net;
using System.Runtime.InteropServices;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>
/// Three agents and two API servers whose clocks are minutes apart. Unlike <see cref="TestFleet"/>, they have the default timeouts and a replicated
/// database. The test reads their state from that database, which works with every version.
/// </summary>
internal sealed class ChaosFleet : IAsyncDisposable
{
    /// <summary>Shifts the wall clock of a process.</summary>
    public static readonly string FakeTime =
        $"/usr/lib/{(RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "aarch64" : "x86_64")}-linux-gnu/faketime/libfaketime.so.1";

    private const int AgentCount = 3;

    // Few uploads keep the run light. The smallest tail lets an overload reach its limit.
    private static readonly string[] Settings =
        ["Mode=Distributed", "StartTimeout=3m", "ShutdownTimeout=25s", "ObjectUploads:PerSecondMax=4", "Tail:UntieredBytesMax=16777216"];

    private static readonly int[] ClockMinutes = [4, -3, 0, -5, 2];

    private readonly List<FleetNode> _nodes = [];
    private readonly List<TcpProxy> _uplinks = [];
    private readonly ChaosReport _report;

    /// <summary>Starts nothing yet.</summary>
    public ChaosFleet(S3Server s3, ChaosReport report)
    {
        _report = report;
        foreach ((int index, int minutes) in ClockMinutes.Index())
        {
            // The library keeps files in /dev/shm, which a killed process would leave behind.
            FleetNode node = new(index + 1, isApi: index >= AgentCount, TestSite.Busy.With(Settings), s3.Environment, Database.Primary)
            {
                Prelude = $"mount -t tmpfs tmpfs /dev/shm && export LD_PRELOAD={FakeTime} FAKETIME={minutes:+0;-0}m "
                    + "FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_CACHE_DURATION=1000000",
            };
            _uplinks.Add(new TcpProxy(IPEndPoint.Parse(new Uri(s3.Endpoint).Authority)));
            node.Variables["AWS_ENDPOINT_URL"] = $"http://{_uplinks[^1].Address}";
            node.Variables["DATABASE_URL"] = Database.UrlFor(node.Name);

            // After each of the many starts, optimizing the code would take twice as much processor time as the work.
            node.Variables["DOTNET_TC_CallCounting"] = "0";
            node.Variables["DOTNET_EnableWriteXorExecute"] = "0";
            node.Variables["DOTNET_ThreadPool_UnfairSemaphoreSpinLimit"] = "0";
            foreach (FleetNode other in _nodes)
            {
                node.Admit(other);
                other.Admit(node);
            }
            _nodes.Add(node);
        }
    }

    public ReplicatedPostgres Database { get; } = new();

    public IReadOnlyList<FleetNode> Agents => _nodes[..AgentCount];

    public IReadOnlyList<FleetNode> ApiServers => _nodes[AgentCount..];

    /// <summary>Whether the API servers should run. They join after the upgrade.</summary>
    public bool HasApiServers { get; set; }

    /// <summary>Waits for a condition. PostgreSQL may be away meanwhile.</summary>
    public static async Task UntilAsync(string what, Func<Task<bool>> isSo)
    {
        DbException? error = null;
        await Eventually.TrueAsync(TryAsync, what, () => $"{error}");

        async Task<bool> TryAsync()
        {
            try
            {
                return await isSo();
            }
            catch (DbException e)
            {
                error = e;
                return false;
            }
        }
    }

    /// <summary>Starts all that does not run, as a supervisor does. A server that has ended by itself is a problem.</summary>
    public async Task StartAsync()
    {
        await Database.StartAsync();
        foreach (FleetNode node in _nodes.Where(n => n.IsRunning && n.Process.HasEnded))
        {
            int code = await node.Process.WaitForExitAsync();
            _report.Problem($"{node.Name} has ended by itself with code {code}:\n{string.Join('\n', node.Log.Split('\n').TakeLast(30))}");
            await node.KillAsync();
        }
        await Task.WhenAll(_nodes.Where(n => !n.IsRunning && (HasApiServers || !n.IsApi)).Select(n => n.StartAsync()));
    }

    /// <summary>Waits until these agents lead all partitions of the clients' topics, and each of them some.</summary>
    public Task UntilLedByAsync(IEnumerable<FleetNode> agents)
    {
        string[] names = [.. agents.Select(a => $"'{a.Name}'")];
        string list = string.Join(", ", names);
        return UntilAsync($"All partitions are led by {list}", async () => names.Length == await Database.CountAsync(
            $"""
            SELECT CASE WHEN count(s.agent_id) = count(*) THEN count(DISTINCT s.agent_id) ELSE 0 END
              FROM partition_leases l JOIN topics t ON t.id = l.topic_id AND t.deleted_at IS NULL AND t.name LIKE '{ChaosTopic.Prefix}%'
              LEFT JOIN sessions s ON s.incarnation = l.holder AND s.agent_id IN ({list}) AND s.expires_at > extract(epoch FROM now()) * 1000
            """));
    }

    /// <summary>Waits until no partition and no coordinator has moved for two seconds.</summary>
    public Task UntilSettledAsync() => UntilAsync("No lease moves", async () =>
    {
        const string Epochs = "SELECT CAST(sum(epoch) AS bigint) FROM partition_leases";
        long before = await Database.CountAsync(Epochs);
        await RealTime.PassAsync(TimeSpan.FromSeconds(2));
        return before == await Database.CountAsync(Epochs);
    });

    /// <summary>Limits the bandwidth of each server to the bucket. 0 ends the limit.</summary>
    public void LimitUplinks(int bytesPerSecond) => _uplinks.ForEach(link => link.BytesPerSecondMax = bytesPerSecond);

    /// <summary>Checks that the servers really have the wrong time.</summary>
    public async Task CheckClocksAsync()
    {
        using HttpClient http = new();
        foreach ((FleetNode node, int minutes) in _nodes.Zip(ClockMinutes))
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(node.Http, "/health/live"));
            (response.Headers.Date!.Value - DateTimeOffset.UtcNow).TotalMinutes.ShouldBe(minutes, tolerance: 0.9, node.Name);
        }
        _report.Say($"  the clocks are off by {string.Join(", ", ClockMinutes)} minutes");
    }

    public void KeepLogs() => _nodes.ForEach(_report.KeepLog);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(n => n.DisposeAsync().AsTask()));
        _uplinks.ForEach(link => link.Dispose());
        await Database.DisposeAsync();
        KeepLogs();
    }
}
