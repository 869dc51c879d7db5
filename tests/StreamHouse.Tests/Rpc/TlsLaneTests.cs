using System.Net.Security;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Hosting;
using StreamHouse.Rpc.Tls;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Rpc;

/// <summary>Lanes to a whole server that demands certificates.</summary>
public sealed class TlsLaneTests : IAsyncLifetime
{
    private const string Topic = "orders";

    private readonly string _folder = TestSite.CreateFolder();
    private StreamHouseServer _server = null!;
    private TlsFiles _files = null!;
    private volatile bool _hasMoved;
    private long _sent;

    public async ValueTask InitializeAsync()
    {
        using TestAuthority authority = new(_folder, "authority") { Address = System.Net.IPAddress.Loopback };
        (string certificate, string key) = authority.Issue("both");
        _files = new(certificate, key, authority.Path);
        _server = await StreamHouseServer.StartAsync(TestSite.Quiet.In(Path.Combine(_folder, "data"))
            .With($"TlsCertificatePath={certificate}", $"TlsKeyPath={key}", $"TlsAuthorityPath={authority.Path}").ToOptions(new LogLines()));
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [_server.Endpoints.Grpc], Tls = _files.Read().ForClient("") });
        await client.Admin.CreateTopicAsync(new(Topic) { Partitions = 1 });
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_busy_stream_moves_to_a_lane_and_keeps_its_order(bool usesFiles)
    {
        await using GrpcTransport transport = Connect(usesFiles);

        await Eventually.TrueAsync(async () => await SendAsync(transport, 1) && _hasMoved);

        await SendAsync(transport, 2000);
    }

    [Theory]
    [InlineData("clear text")]
    [InlineData("no certificate")]
    [InlineData("no trust")]
    public async Task A_lane_with_less_protection_than_its_call_is_refused(string fault)
    {
        await using GrpcTransport transport = Connect(usesFiles: true);
        SslClientAuthenticationOptions weaker =
            (fault == "no trust" ? _files with { Authority = "" } : _files with { Certificate = "", Key = "" }).Read().ForClient("127.0.0.1");
        transport.LaneTls = fault == "clear text" ? null : () => weaker;

        await Eventually.TrueAsync(async () => await SendAsync(transport, 1) && transport.LaneAddress is null);

        _hasMoved.ShouldBeFalse();
    }

    // The clock stands still, so each stream counts as busy.
    private GrpcTransport Connect(bool usesFiles) => new(
        $"{_server.Endpoints.Grpc}", new() { Tls = usesFiles ? null : _files.Read().ForClient("") }, new ManualTimeProvider(), NullLogger.Instance,
        usesFiles ? new TlsConnector(_files) : null);

    private async Task<bool> SendAsync(GrpcTransport transport, int valueBytes)
    {
        ProduceCall call = new(Topic, 0, Acks.All, EngineRig.Batch([new string('v', valueBytes)]), Eventually.Limit);
        ProduceOutcome[] outcomes = await Task.WhenAll(Enumerable.Range(0, ProduceStream.BusyResponses).Select(
            _ => transport.ProduceAsync(call).ContinueWith(NoteThread, Ct, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)));
        outcomes.Select(outcome => (outcome.Error, outcome.BaseOffset)).ShouldBe(outcomes.Select(_ => ((StreamHouseException?)null, _sent++)).ToArray());

        // The test must not go on in the thread that reads the responses.
        await Task.Yield();
        return true;
    }

    private ProduceOutcome NoteThread(Task<ProduceOutcome> answered)
    {
        _hasMoved |= Thread.CurrentThread.Name == "streamhouse-lane";
        return answered.Result;
    }
}
