using StreamHouse.FrontEnds.Kafka.Connections;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// Closes the connections of a server that has stepped aside. Their requests may hang in the lost store, and a load balancer chooses another server
/// only for a new connection. New connections stay for a few seconds, because a client may know no other address to ask for the leaders.
/// </summary>
internal sealed class ClientDismissal(Func<bool> hasSteppedAside, TimeProvider clock)
{
    private static readonly TimeSpan StayMax = TimeSpan.FromSeconds(4);

    // When each connection was first seen. Null while the server is in service.
    private Dictionary<KafkaConnection, long>? _visitors;

    // They have until the next sweep to send their responses.
    private HashSet<KafkaConnection> _ended = [];

    /// <summary>Closes the connections that may stay no longer. One caller calls it periodically.</summary>
    public void Sweep(ConnectionTable table, long now)
    {
        if (!hasSteppedAside())
        {
            _visitors = null;
            _ended.Clear();
            return;
        }
        Dictionary<KafkaConnection, long> staying = [];
        HashSet<KafkaConnection> ended = [];
        foreach (KafkaConnection connection in table.Connections)
        {
            if (!_ended.Contains(connection) && _visitors?.GetValueOrDefault(connection, now) is { } since
                && clock.GetElapsedTime(since, now) < StayMax)
            {
                staying.Add(connection, since);
            }
            else if (_ended.Contains(connection) && !connection.IsFinished)
            {
                connection.Abort();
            }
            else
            {
                ended.Add(connection);
                connection.End();
            }
        }
        (_visitors, _ended) = (staying, ended);
    }
}
