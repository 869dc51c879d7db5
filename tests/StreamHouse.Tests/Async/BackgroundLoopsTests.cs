using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Tests.Leases;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Async;

public sealed class BackgroundLoopsTests : IDisposable
{
    private readonly ManualTimeProvider _time = new();
    private readonly LogLines _log = new();
    private readonly BrokerMetrics _metrics = new();
    private readonly MeterListener _listener = new();
    private readonly List<string> _failed = [];
    private readonly BackgroundLoops _loops;

    public BackgroundLoopsTests()
    {
        _loops = new BackgroundLoops(_metrics.BackgroundLoopFailed, _time, _log);
        _listener.SetMeasurementEventCallback<long>((_, _, tags, _) => _failed.Add((string)tags[0].Value!));
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter == _metrics.Meter && instrument.Name == "streamhouse.background.failures")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.Start();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _metrics.Dispose();
    }

    [Fact]
    public void A_loop_that_throws_is_reported_and_counted_and_goes_on() => OneThread.Run(async () =>
    {
        using CancellationTokenSource stop = new();
        int passes = 0;
        Task loop = _loops.RepeatAsync(
            BackgroundLoop.Retention, () => TimeSpan.FromMinutes(1),
            _ => ++passes switch
            {
                1 => throw new InvalidOperationException("a bug, says the test"),
                2 => throw new IOException("the disk is away, says the test"),
                _ => Task.CompletedTask,
            },
            stop.Token);

        for (int i = 0; i < 12; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(61));
            await Task.Yield();
        }

        passes.ShouldBeGreaterThan(2);
        _failed.ShouldBe(["retention", "retention"]);
        _log.All.ShouldBe(
        [
            "Error: Background work failed unexpectedly and starts again (Retention). Please report this [InvalidOperationException]",
            "Warning: Background work failed and will be retried (Retention): the disk is away, says the test",
        ]);
        stop.Cancel();
        await loop;
    });

    [Fact]
    public async Task A_loop_that_may_not_go_on_ends_the_process_with_a_clear_error()
    {
        Exception? cause = null;

        await _loops.RunOrFailAsync(BackgroundLoop.Uploads, () => throw new InvalidOperationException("a bug, says the test"), e => cause = e);

        cause!.Message.ShouldBe("a bug, says the test");
        _failed.ShouldBe(["uploads"]);
        _log.All.ShouldHaveSingleItem().ShouldStartWith("Critical: Background work failed unexpectedly and cannot continue (Uploads). Shutting down.");
    }

    [Theory]
    [InlineData(nameof(ISessionStore.RenewSessionAsync))]
    [InlineData(nameof(ISessionStore.ReadChangesAsync))]
    [InlineData(nameof(IManifestStore.PruneAsync))]
    [InlineData(nameof(IManifestStore.CountPendingDeletesAsync))]
    [InlineData(nameof(IClusterStore.RaiseMilestoneAsync))]
    [InlineData(nameof(IGroupStore.ListGroupsAsync))]
    public async Task Every_loop_of_the_engine_survives_an_exception_that_nobody_foresaw(string method)
    {
        await using SharedRig rig = await SharedRig.StartAsync();
        int calls = 0;
        rig.Metadata.OnCall = called =>
        {
            if (called == method && Interlocked.Increment(ref calls) == 1)
            {
                throw new InvalidCastException("a bug, says the test");
            }
        };

        await Eventually.TrueAsync(() =>
        {
            rig.Time.Advance(TimeSpan.FromSeconds(30));
            return Volatile.Read(ref calls) > 1;
        });

        rig.Log.All.ShouldContain(l => l.StartsWith("Error: Background work failed unexpectedly and starts again") && l.EndsWith("[InvalidCastException]"));
        rig.Broker.Failed.IsCompleted.ShouldBeFalse();
    }
}
