using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Cold;

/// <summary>A consumer that follows redirects. Like librdkafka, it stays with a cold server that only returns errors.</summary>
internal abstract class RedirectedReader(SimWorld world, string name, TopicPartition partition) : Actor(world, name)
{
    public const string Endpoint = "reader";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private (SimConnection? Connection, ColdReader Reader) _home = (null, new(Endpoint));
    private SimConnection? _cold;

    /// <summary>The cold server that it reads from, or null.</summary>
    public SimNode? ColdServer => _cold?.Node;

    /// <summary>The number of responses with records.</summary>
    public int Reads { get; private set; }

    /// <summary>The number of those that came from cold servers.</summary>
    public int ColdReads { get; private set; }

    protected abstract long Offset { get; }

    protected override async Task RunAsync()
    {
        while (!Finishing)
        {
            try
            {
                await ReadAsync(_cold ?? Link.Connection);
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                _cold = null;
                await Link.AfterFailureAsync();
            }
        }
    }

    /// <summary>Checks a response that is no redirect, and chooses the next offset.</summary>
    protected abstract void Accept(Fetched fetched, SimConnection connection, TimeSpan began);

    private async Task ReadAsync(SimConnection connection)
    {
        _home = _cold is not null || _home.Connection == connection ? _home : (connection, new(Endpoint));
        (ColdReader reader, long offset, TimeSpan began) = (_cold is null ? _home.Reader : new(Endpoint), Offset, World.Kernel.Now);
        int bytesMax = Random.Between(1, 8000);
        (Fetched fetched, string? next, bool isSentBack) = await connection.CallAsync(b => FetchAsync(b, reader, offset, bytesMax), Timeout);
        if (next is not null)
        {
            _cold = _cold is null
                ? new SimConnection(World.Network, Process, World.Nodes.Single(n => n.Name == next))
                : throw new InvariantException($"The cold server {connection.Node.Name} has sent {Name} on to {next}.");
            return;
        }
        Accept(fetched, connection, began);
        if (fetched.Batches.Length > 0)
        {
            (Reads, ColdReads) = (Reads + 1, ColdReads + (_cold is null ? 0 : 1));
            Link.Succeeded();
        }
        if (fetched.Error != BrokerErrorCode.None && _cold is null)
        {
            await Link.AfterFailureAsync();
        }

        // A consumer that starts again asks the leader first.
        _cold = isSentBack || (fetched.Batches.Length > 0 && Random.Chance(0.005)) ? null : _cold;
        await PauseAsync(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(500));
    }

    private async Task<(Fetched, string?, bool)> FetchAsync(LocalBroker broker, ColdReader reader, long offset, int bytesMax)
    {
        FetchRequest request = new([new FetchPartition(partition, offset, bytesMax)], 1, bytesMax, TimeSpan.FromSeconds(1)) { ColdReader = reader };
        using FetchResult result = await broker.Partitions.FetchAsync(request, CancellationToken.None);
        PartitionFetch fetch = result.Partitions[0];
        byte[] batches = [.. fetch.Slices.SelectMany(slice => slice.Span.ToArray())];
        return (
            new Fetched(fetch.Error, fetch.Message, fetch.HighWatermark, fetch.LogStartOffset, fetch.LogEndOffset, fetch.LeaderEpoch, batches),
            fetch.ColdServer, fetch.IsSentBack);
    }
}
