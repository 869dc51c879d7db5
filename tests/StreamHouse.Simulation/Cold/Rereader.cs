using StreamHouse.Contracts;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Cold;

/// <summary>Reads a log, and often starts again. Its records must be dense, and the same on every server.</summary>
internal sealed class Rereader : RedirectedReader
{
    private readonly PartitionModel _log;
    private readonly LogCursor _cursor;

    public Rereader(SimWorld world, PartitionModel log, string name)
        : base(world, name, log.Partition) => (_log, _cursor) = (log, new LogCursor(log, Link, name));

    protected override long Offset => _cursor.Offset;

    protected override void Accept(Fetched fetched, SimConnection connection, TimeSpan began)
    {
        _cursor.Accept(fetched, connection);
        if (fetched.Error == BrokerErrorCode.None && Random.Chance(0.03))
        {
            _cursor.Offset = _log.LogStart;
        }
    }
}
