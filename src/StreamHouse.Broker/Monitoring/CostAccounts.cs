using StreamHouse.Broker.Async;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Broker.Monitoring;

/// <summary>Adds the counts of this process to the metadata, and prices the counts of all processes. See ADR 0015.</summary>
/// <param name="store">The metadata.</param>
/// <param name="ledger">The counts of this process.</param>
/// <param name="catalog">The topics.</param>
/// <param name="prices">The prices.</param>
/// <param name="reporter">An id that only this process has.</param>
/// <param name="agentGroup">The agent group. Null for a unified server.</param>
/// <param name="clock">The clock.</param>
internal sealed class CostAccounts(
    IMetadataStore store, UsageLedger ledger, TopicCatalog catalog, CostOptions prices, Guid reporter, string? agentGroup, TimeProvider clock)
{
    private const double Gib = 1 << 30;
    private const double Million = 1e6;

    private static readonly TimeSpan Month = TimeSpan.FromDays(30);

    private readonly AsyncGate _reporting = new(1);
    private readonly SharedScan<IReadOnlyDictionary<TopicPartition, long>> _sliceBytes = new(store.ReadSliceBytesAsync, clock);
    private UsageReport? _unconfirmed;
    private long _number;

    /// <summary>Stores the counts since the last report. Costs no statement if there are none.</summary>
    public async Task ReportAsync(CancellationToken ct)
    {
        await _reporting.EnterAsync();
        try
        {
            // A report without a response may have been stored. Repeat it unchanged, so that the store recognizes it.
            await SendAsync(ct);
            if (ledger.TakeUnreported(t => catalog.Find(t) is not null) is { Count: > 0 } counts)
            {
                _unconfirmed = new UsageReport(reporter, ++_number, counts);
                await SendAsync(ct);
            }
        }
        finally
        {
            _reporting.Leave();
        }
    }

    /// <summary>See <see cref="IServerInfo.MeasureCostAsync"/>.</summary>
    public async Task<CostInfo> MeasureAsync(int hours, CancellationToken ct)
    {
        if (hours is < 1 or > IServerInfo.CostHoursMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'hours' is {hours}. It must be from 1 to {IServerInfo.CostHoursMax}.");
        }

        // Requests must not queue up behind a report that waits for the metadata.
        if (_reporting.IsIdle)
        {
            await ReportAsync(ct);
        }
        UsagePeriod period = await store.ReadUsageAsync(agentGroup, hours, ct);
        ILookup<string?, long> stored = (await _sliceBytes.ReadAsync(ct)).ToLookup(p => catalog.Find(p.Key.Topic)?.Name, p => p.Value);
        double periodsPerMonth = Month.TotalSeconds / Math.Max(1, (period.To - period.From).TotalSeconds);
        IEnumerable<TopicCostInfo> topics = period.Topics.Where(t => !TopicName.IsInternal(t.Topic) || catalog.Find(t.Topic) is not null)
            .Select(t => Price(t.Topic, t.Usage, stored[t.Topic].Sum(), periodsPerMonth))
            .OrderByDescending(t => t.Monthly.Total).ThenBy(t => t.Topic, StringComparer.Ordinal);
        return new CostInfo(period.From, period.To, prices.Currency, [.. topics]);
    }

    private TopicCostInfo Price(string topic, TopicUsage usage, long storedBytes, double periodsPerMonth) => new(
        topic, usage.Puts, usage.Gets, storedBytes, usage.CrossZoneBytes,
        new MonthlyCostInfo(
            usage.Puts * periodsPerMonth / Million * prices.PerMillionPuts,
            usage.Gets * periodsPerMonth / Million * prices.PerMillionGets,
            storedBytes / Gib * prices.PerStoredGibMonth,
            usage.CrossZoneBytes * periodsPerMonth / Gib * prices.PerCrossZoneGib));

    private async Task SendAsync(CancellationToken ct)
    {
        if (_unconfirmed is { } report)
        {
            await store.AddUsageAsync(report, ct);
            _unconfirmed = null;
        }
    }
}
