using System.Net;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// A real server behind a recording proxy. The server advertises the proxy's address, so clients keep the same address when the server restarts on
/// the same data.
/// </summary>
internal sealed class KafkaServer : IAsyncDisposable
{
    private readonly TcpProxy _proxy = new();
    private readonly string _capturePath = Path.Combine(Path.GetTempPath(), $"streamhouse-test-{Guid.NewGuid():n}.pcap");
    private readonly PacketCapture? _capture;
    private readonly string _folder = TestSite.CreateFolder();
    private readonly TestSite _site;
    private readonly IReadOnlyDictionary<string, string>? _environment;
    private bool _isChecked;

    private KafkaServer(bool isRecorded, IReadOnlyDictionary<string, string>? environment, string[] settings)
    {
        _environment = environment;
        _capture = isRecorded ? new PacketCapture(_capturePath, _proxy.Port) : null;
        _proxy.OpenTap = _capture is null ? null : () => _capture.Open().Add;
        _site = TestSite.Quiet.With(BackgroundWork.AllButRetention).In(_folder).With(settings);
    }

    /// <summary>The current server process.</summary>
    public ServerProcess Process { get; private set; } = null!;

    /// <summary>The bootstrap address for Kafka clients.</summary>
    public string Bootstrap => $"127.0.0.1:{_proxy.Port}";

    /// <summary>Starts the server.</summary>
    /// <param name="isRecorded">Whether to record the traffic for a check at the end.</param>
    /// <param name="settings">Settings such as <c>Kafka:FetchSessionsMax=1</c>.</param>
    public static Task<KafkaServer> StartAsync(bool isRecorded = true, params string[] settings) =>
        StartAsync(isRecorded, environment: null, settings);

    /// <summary>Starts the server with more environment variables, such as those that name a bucket.</summary>
    public static async Task<KafkaServer> StartAsync(bool isRecorded, IReadOnlyDictionary<string, string>? environment, params string[] settings)
    {
        KafkaServer server = new(isRecorded, environment, settings);
        try
        {
            await server.StartProcessAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops the process and starts it again on the same data.</summary>
    /// <param name="kill">True for SIGKILL, false for SIGTERM.</param>
    public async Task RestartAsync(bool kill)
    {
        Process.HasEnded.ShouldBeFalse($"The server ended by itself:\n{Process.Log}");
        _proxy.Target = null;
        if (kill)
        {
            await Process.KillAsync();
        }
        else
        {
            (await Process.StopAsync()).ShouldBe(0, Process.Log);
        }
        await Process.DisposeAsync();
        await StartProcessAsync();
    }

    /// <summary>Stops the server and checks the recorded traffic with Wireshark: no frame is malformed, and every given API was used.</summary>
    /// <param name="apis">The keys of the APIs that the run must have used.</param>
    public async Task WireShouldBeWellFormedAsync(params int[] apis)
    {
        await DisposeAsync();
        List<Tshark.KafkaFrame> frames = await Tshark.DissectAsync(_capturePath, _proxy.Port);
        _isChecked = true;
        Tshark.Malformed(frames).ShouldBeEmpty($"the capture is {_capturePath}");
        (int Api, int Version)[] requests = [.. frames.SelectMany(f => f.Requests).Distinct().Order()];
        apis.Where(a => requests.All(r => r.Api != a)).ShouldBeEmpty("APIs the run has not used");
        TestContext.Current.TestOutputHelper?.WriteLine($"{frames.Count} frames, (API, version): {string.Join(' ', requests)}");
        File.Delete(_capturePath);
    }

    public async ValueTask DisposeAsync()
    {
        if (Directory.Exists(_folder))
        {
            await (Process?.DisposeAsync() ?? ValueTask.CompletedTask);
            _proxy.Dispose();
            _capture?.Dispose();
            Directory.Delete(_folder, recursive: true);
        }
        else if (!_isChecked)
        {
            File.Delete(_capturePath);
        }
    }

    private async Task StartProcessAsync()
    {
        Process = await _site.With($"Kafka:AdvertisedListeners=internal://{Bootstrap}").StartProcessAsync(_environment);
        _proxy.Target = IPEndPoint.Parse(Process.Kafka);
    }
}
