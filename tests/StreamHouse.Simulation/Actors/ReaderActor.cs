using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Actors;

/// <summary>Reads a partition from its start, waits for more records, and sometimes starts again.</summary>
internal sealed class ReaderActor : Actor
{
    private const int BytesMax = 64 * 1024;

    private readonly TimeSpan _wait = TimeSpan.FromSeconds(2);
    private readonly ReadConsistency _consistency;
    private readonly bool _asFollower;
    private readonly TopicPartition _partition;
    private readonly PartitionModel _log;
    private readonly LogCursor _cursor;

    /// <param name="world">The world.</param>
    /// <param name="model">What clients know.</param>
    /// <param name="name">Name of the actor.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="consistency">The consistency to request. The end in a linearizable response also counts as an answered query for the end.</param>
    /// <param name="asFollower">Whether it reads from processes that do not lead the partition, too.</param>
    public ReaderActor(
        SimWorld world, LogModel model, string name, TopicPartition partition, ReadConsistency consistency = ReadConsistency.Strong, bool asFollower = false)
        : base(world, name)
    {
        _asFollower = asFollower;
        _consistency = consistency;
        _partition = partition;
        _log = model[partition];
        _cursor = new LogCursor(_log, Link, name);
    }

    /// <summary>Number of records read.</summary>
    public long Records { get; private set; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(20);

    protected override async Task RunAsync()
    {
        while (!Finishing && !_log.Deleted)
        {
            try
            {
                SimConnection connection = Link.Connection;
                (long offset, long epoch) = (_cursor.Offset, _cursor.Epoch);
                TimeSpan began = World.Kernel.Now;
                Fetched fetched = await connection.CallAsync(
                    b => Requests.FetchAsync(b, _partition, offset, BytesMax, _wait, epoch, _consistency, _asFollower), Timeout);
                if (_consistency == ReadConsistency.Linearizable && fetched.Error == BrokerErrorCode.None)
                {
                    _log.Ends.Add(new EndOperation(began, World.Kernel.Now, fetched.HighWatermark));
                }
                Records += _cursor.Accept(fetched, connection);
                Link.Succeeded();
                if (Random.Chance(0.01))
                {
                    _cursor.Offset = _log.LogStart;
                }
                if (fetched.Error != BrokerErrorCode.None)
                {
                    await Link.AfterFailureAsync();
                }
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                await Link.AfterFailureAsync();
            }
        }
    }
}
