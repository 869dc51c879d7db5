namespace StreamHouse.Client.Routing;

/// <summary>The servers for requests that any server can answer. Immutable.</summary>
internal sealed class ServerChoice
{
    private readonly ServerConnection[] _preferred;
    private readonly ServerConnection[] _others;

    /// <summary>Sorts the servers. The configured ones in the client's zone come first, then the other configured ones.</summary>
    /// <param name="servers">All servers. Resting ones are left out.</param>
    public ServerChoice(IEnumerable<ServerConnection> servers)
    {
        ServerConnection[][] ranks = [.. servers.Where(s => !s.IsResting).GroupBy(RankOf).OrderBy(g => g.Key).Select(g => g.ToArray())];
        _preferred = ranks.Length > 0 ? ranks[0] : [];
        _others = [.. ranks.Skip(1).SelectMany(r => r)];
    }

    /// <summary>Finds the server whose turn it is. Null if all are resting.</summary>
    public ServerConnection? Find(Turn turn)
    {
        int count = _preferred.Length + _others.Length;
        if (count == 0)
        {
            return null;
        }
        int place = turn.Passed % count;
        return place < _preferred.Length ? _preferred[(turn.Share + place) % _preferred.Length] : _others[place - _preferred.Length];
    }

    private static int RankOf(ServerConnection server) => !server.IsConfigured ? 2 : server.IsNear ? 0 : 1;
}

/// <summary>
/// Selects the server for the requests of one partition, or for all requests that concern no partition. <see cref="ServerConnections"/> changes it.
/// </summary>
/// <param name="share">Spreads the partitions over the servers: consecutive numbers get different ones.</param>
internal sealed class Turn(int share)
{
    // Small enough that adding an index cannot overflow.
    public int Share { get; } = share & 0xFFFFFF;

    /// <summary>How many servers to skip, because they returned an error that another server may not have.</summary>
    public int Passed { get; set; }

    /// <summary>When <see cref="Passed"/> last increased, as a timestamp of the clock.</summary>
    public long PassedAt { get; set; }

    /// <summary>
    /// Whether the turn returns to its first server after a while. Otherwise one error would move a partition out of its zone for ever.
    /// </summary>
    public bool Returns { get; init; }
}
