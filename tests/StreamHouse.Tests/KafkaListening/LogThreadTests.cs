using System.Diagnostics.Metrics;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Threads;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>All producers wait while the node log's thread sends responses. So one connection must not keep it for long.</summary>
public sealed class LogThreadTests : IAsyncLifetime
{
    private static readonly byte[] Versions = RawClient.Frame(new ApiVersionsRequest(), 0, 3);

    private readonly MeterListener _meters = new();
    private ListenerRig _rig = null!;
    private RawClient _client = null!;
    private Action? _onSent;
    private int _requests;
    private bool _hasEncodedCoordinators;

    public async ValueTask InitializeAsync()
    {
        _rig = await ListenerRig.StartAsync();
        _client = await _rig.ConnectAsync();
        _meters.InstrumentPublished = (instrument, meters) =>
        {
            if (instrument.Meter == _rig.Meter)
            {
                meters.EnableMeasurementEvents(instrument);
            }
        };
        _meters.SetMeasurementEventCallback<long>((instrument, _, _, _) =>
        {
            if (instrument.Name == "streamhouse.kafka.requests")
            {
                Interlocked.Increment(ref _requests);
            }
            else if (instrument.Name == "streamhouse.kafka.traffic" && SharedThread.Role == ThreadRole.Syncing)
            {
                _onSent?.Invoke();
            }
        });
        _meters.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
        {
            if (instrument.Name == "streamhouse.kafka.duration" && SharedThread.Role == ThreadRole.Syncing && tags[0].Value is "find_coordinator")
            {
                _hasEncodedCoordinators = true;
            }
        });
        _meters.Start();
    }

    public ValueTask DisposeAsync()
    {
        _meters.Dispose();
        return _rig.DisposeAsync();
    }

    [Fact]
    public async Task A_client_that_always_has_another_response_ready_does_not_keep_the_thread()
    {
        var topic = await _rig.CreateTopicAsync();
        int sends = 0;
        _onSent = () =>
        {
            if (++sends < 500)
            {
                // When the second request begins, the response to the first one is ready.
                _client.Socket.Send([.. Versions, .. Versions]);
                WaitForRequests(2 + (2 * sends));
                _client.Socket.Receive(new byte[1 << 16]);
            }
        };
        _rig.Engine.Log.BeforeWrite = _ => WaitForRequests(2);

        await _client.SendAsync((byte[])[.. RawClient.Produce("t", EngineRig.Batch(["a"]), 1), .. Versions]);
        await Eventually.TrueAsync(() => _rig.Engine.Status(topic).HighWatermark == 1);
        await _rig.Engine.AppendAsync(topic, "of another producer");

        sends.ShouldBeLessThanOrEqualTo(32);
    }

    [Fact]
    public async Task The_thread_does_not_encode_a_large_response_that_waits_behind_an_acknowledgement()
    {
        await _rig.CreateTopicAsync();
        _rig.Engine.Log.BeforeWrite = _ => WaitForRequests(3);

        await _client.SendAsync(RawClient.Produce("t", EngineRig.Batch(["a"]), 1));
        await _client.SendAsync(new FindCoordinatorRequest { CoordinatorKeys = [.. Enumerable.Range(0, 4000).Select(i => $"group{i}")] }, 4, 2);
        await _client.SendAsync(Versions);

        await _client.ReceiveAsync<ProduceResponse>(9);
        (await _client.ReceiveFrameAsync())!.Length.ShouldBeGreaterThan(64 << 10);
        _hasEncodedCoordinators.ShouldBeFalse();
    }

    [Fact]
    public async Task The_acknowledgements_of_one_sync_leave_in_one_send()
    {
        var topic = await _rig.CreateTopicAsync();
        byte[] produce = RawClient.Produce("t", EngineRig.Batch(["a"]), 1);
        int sends = 0;
        _onSent = () => sends++;
        _rig.Engine.Log.BeforeWrite = _ => WaitForRequests(6);

        await _client.SendAsync((byte[])[.. produce, .. produce, .. produce, .. produce, .. produce, .. Versions]);
        await Eventually.TrueAsync(() => _rig.Engine.Status(topic).HighWatermark == 5);
        await _rig.Engine.AppendAsync(topic, "of another producer");

        sends.ShouldBeLessThanOrEqualTo(2);
    }

    private void WaitForRequests(int count) => Eventually.True(() => Volatile.Read(ref _requests) >= count);
}
