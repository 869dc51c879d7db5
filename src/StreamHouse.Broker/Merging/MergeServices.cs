using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Merging;

/// <summary>Dependencies of all merges of a process.</summary>
/// <param name="PutTimeout">A PUT is cancelled after this time without progress.</param>
/// <param name="NotePuts">Called before each merged object is stored, with its number of requests.</param>
internal sealed record MergeServices(
    Guid ClusterId, BrokerPorts Ports, BufferPool Buffers, RecentUploads Recent, DamagedObjects Damaged, Leadership Leadership, TimeSpan PutTimeout,
    Action<int> NotePuts)
{
    /// <summary>Takes the objects that will never be committed.</summary>
    public UnusedObjects Unused { get; } = new(Ports.Metadata, Ports.Loggers.CreateLogger<Merger>());

    /// <summary>Reports a slice that cannot be read, unless its object is missing because the row was replaced.</summary>
    /// <returns>Whether it is damaged.</returns>
    public async Task<bool> ReportDamageAsync(SegmentRow row, Exception failure, CancellationToken ct)
    {
        if (failure is ObjectNotFoundException && (await Ports.Metadata.ReadAgainAsync(row, ct))?.ObjectId != row.ObjectId)
        {
            return false;
        }
        Damaged.Report(row, failure.Message);
        return true;
    }
}
