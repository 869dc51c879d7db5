using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Monitoring;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Engines;

/// <summary>Measures load, activity, lag and usage in the background, so that a scrape never waits for the metadata.</summary>
internal sealed class MonitoringLoops : IAsyncDisposable
{
    /// <summary>How long a stop waits for the last report of usage.</summary>
    private static readonly TimeSpan LastReportMax = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly LoadMeter _load;
    private readonly EngineMonitor _engine;
    private readonly Task _running;

    public MonitoringLoops(
        EngineMonitor engine, BrokerMetrics metrics, DataFolder? folder, ServerSettings settings, TimeProvider clock, BackgroundLoops loops)
    {
        _engine = engine;
        _load = new LoadMeter(new ProcessorLimit("/", Environment.ProcessorCount).Read, clock);
        _load.Observe(metrics);
        if (folder is not null)
        {
            metrics.Observe(ObservedMetric.DiskFree, () => MeasureDisk(folder, static d => d.AvailableFreeSpace));
            metrics.Observe(ObservedMetric.DiskSize, () => MeasureDisk(folder, static d => d.TotalSize));
        }
        _running = Task.WhenAll(
            Repeat(BackgroundLoop.LoadSamples, LoadMeter.Interval, SampleLoadAsync),
            loops.RepeatAsync(BackgroundLoop.ActivitySamples, () => UntilNextSample(clock), SampleActivityAsync, _stop.Token),
            Repeat(BackgroundLoop.ConsumerLag, settings.Get<MetricsOptions>().LagInterval, engine.MeasureLagAsync),
            Repeat(BackgroundLoop.UsageReports, settings.Get<CostOptions>().ReportInterval, engine.ReportUsageAsync));

        // A statement that has started ignores cancellation. The stop does not wait for it.
        Task Repeat(BackgroundLoop loop, TimeSpan interval, Func<CancellationToken, Task> pass) =>
            loops.RepeatAsync(loop, () => interval, ct => pass(ct).WaitAsync(ct), _stop.Token);
    }

    /// <summary>Stops the loops, and stores the remaining counts if the metadata responds.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
        using CancellationTokenSource limit = new(LastReportMax);
        try
        {
            await _engine.ReportUsageAsync(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e) when (e is IOException or BrokerException or OperationCanceledException)
        {
            // The counts since the last report are lost, as after a crash.
        }
    }

    private static Measurement<double>[] MeasureDisk(DataFolder folder, Func<DriveInfo, long> read)
    {
        try
        {
            return [MetricSample.Of(read(new DriveInfo(folder.Path)))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The other metrics matter most when the disk fails.
            return [];
        }
    }

    // Timers can fire a little early.
    private static TimeSpan UntilNextSample(TimeProvider clock) => ActivitySample.UntilNext(clock.GetUtcNow()) + TimeSpan.FromMilliseconds(10);

    private Task SampleActivityAsync(CancellationToken ct)
    {
        _engine.SampleActivity();
        return Task.CompletedTask;
    }

    private Task SampleLoadAsync(CancellationToken ct)
    {
        _load.Add(Environment.CpuUsage.TotalTime, _engine.TailLoad, _engine.UploadLoad);
        return Task.CompletedTask;
    }
}
