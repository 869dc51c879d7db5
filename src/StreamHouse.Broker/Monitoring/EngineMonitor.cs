using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts.Insight;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Measurements that the host runs periodically for metrics and cost reports. The engine works without them.</summary>
public sealed class EngineMonitor
{
    private readonly TopicGauges _topics;
    private readonly LagSampler _lag;
    private readonly CostAccounts _cost;
    private readonly ActivityHistory _activity;
    private readonly TailMemory _memory;
    private readonly Uploaders _uploads;

    internal EngineMonitor(TopicGauges topics, LagSampler lag, CostAccounts cost, ActivityHistory activity, TailMemory memory, Uploaders uploads) =>
        (_topics, _lag, _cost, _activity, _memory, _uploads) = (topics, lag, cost, activity, memory, uploads);

    /// <summary>The used share of the memory for records that are not in objects. It can exceed 1.</summary>
    public double TailLoad => _memory.Load;

    /// <summary>The used share of the upload capacity. It can exceed 1.</summary>
    public double UploadLoad => Math.Max(_uploads.Local.Load, _uploads.Objects.Load);

    /// <summary>Measures the lag of consumer groups, for metrics and its history. Call it every <see cref="MetricsOptions.LagInterval"/>.</summary>
    public async Task MeasureLagAsync(CancellationToken ct)
    {
        try
        {
            await _lag.SampleAsync(ct);
        }
        finally
        {
            await _topics.MeasureLagAsync(_lag.WithoutCommit, ct);
        }
    }

    /// <summary>Adds a sample to the history of traffic and latency. Call it after each <see cref="ActivitySample.UntilNext"/>.</summary>
    public void SampleActivity() => _activity.Sample();

    /// <summary>Stores what topics have used. Call it every <see cref="CostOptions.ReportInterval"/>, and after the engine has stopped.</summary>
    public Task ReportUsageAsync(CancellationToken ct) => _cost.ReportAsync(ct);
}
