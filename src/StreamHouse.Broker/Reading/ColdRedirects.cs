using System.Diagnostics.Metrics;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Reading;

/// <summary>Sends readers of old records to cold servers. A cold server only sends them back, when it leaves. Thread-safe.</summary>
internal sealed class ColdRedirects(ClusterFollower cluster, ManifestCache manifest, FetchOptions options, Meter meter, TimeProvider clock)
{
    private readonly Counter<long> _redirects = CreateCounter(meter);
    private volatile ColdServers? _servers;

    /// <summary>Returns whether this cold server drains or has stepped aside. Null for other servers.</summary>
    public Func<bool>? IsLeaving { get; init; }

    /// <summary>Whether this server must refuse the readers that others have sent to it.</summary>
    public bool SendsBack => IsLeaving?.Invoke() ?? false;

    public static Counter<long> CreateCounter(Meter meter) =>
        meter.CreateCounter<long>("streamhouse.cold.redirects", null, "Reads of old records that were sent to a cold server.");

    /// <summary>The refusal of a server that <see cref="SendsBack"/>.</summary>
    public static PartitionFetch SendBack(TopicPartition partition) => new()
    {
        Partition = partition,
        Error = BrokerErrorCode.NotLeader,
        Message = "This cold server drains, or cannot use a store. Read from the partition's leader.",
        IsSentBack = true,
    };

    /// <summary>Returns the cold servers that may take this server's readers. Null if there are none.</summary>
    public ColdServers? FindServers()
    {
        ClusterView view = cluster.View;
        ColdServers servers = _servers is { } known && ReferenceEquals(known.View, view) ? known : _servers = new ColdServers(view);
        return IsLeaving is not null || servers.IsEmpty ? null : servers;
    }

    /// <summary>Answers a read below the tail with a redirect. Null if this server must read the records.</summary>
    /// <param name="servers">The cold servers.</param>
    /// <param name="reader">The client.</param>
    /// <param name="offset">The requested offset.</param>
    /// <param name="fetch">The response so far: the partition's offsets, no records.</param>
    /// <param name="ct">Cancels the search for the slice.</param>
    public async ValueTask<PartitionFetch?> TryRedirectAsync(
        ColdServers servers, ColdReader reader, long offset, PartitionFetch fetch, CancellationToken ct)
    {
        await CurrentWork.MayBeLongAsync();
        try
        {
            // Producers choose the timestamps of records, so only the commit tells their age.
            if (await manifest.FindAsync(fetch.Partition, offset, ct) is not { } row || clock.GetUtcNow() - row.CommittedAt < options.ColdAfter
                || servers.Choose(fetch.Partition, reader.Endpoint, reader.Zone) is not { } server
                || !reader.TrySendAway(fetch.Partition, offset, clock))
            {
                return null;
            }
            _redirects.Add(1);
            fetch.ColdServer = server.Session.Endpoints[reader.Endpoint];
            return fetch;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            return TieredReader.Failed(fetch, e is BrokerException known ? known.Code : BrokerErrorCode.StorageFailed, e.Message);
        }
    }
}
