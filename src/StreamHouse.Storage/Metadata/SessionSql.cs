using System.Globalization;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>sessions</c> and <c>agents</c>, and the changes that processes follow.</summary>
internal static class SessionSql
{
    private const string Nodes =
        """
        SELECT s.incarnation, s.agent_id, s.endpoints, s.zone, s.agent_group, s.capacity, s.program_version, a.node_id, s.draining, s.expires_at,
               s.object_written_at, s.unreachable, s.alone, s.fault, a.draining, s.broker_ids, s.holder_id, s.is_cold
          FROM sessions s JOIN agents a ON a.agent_id = s.agent_id ORDER BY a.node_id
        """;

    public static int NumberAgent(SqlSession session, string agentId)
    {
        const string Find = "SELECT node_id FROM agents WHERE agent_id = @agent";
        if (session.Scalar(Find, ("@agent", agentId)) is { } known)
        {
            return (int)known;
        }
        int next = NextNumber(session);
        session.Execute("INSERT INTO agents (agent_id, node_id) VALUES (@agent, @node)", ("@agent", agentId), ("@node", next));
        return next;
    }

    /// <summary>Returns a number that no agent has.</summary>
    public static int NextNumber(SqlSession session) =>
        (int)session.Scalar("UPDATE membership SET next_node_id = next_node_id + 1 RETURNING next_node_id")!.Value - 1;

    public static int Register(SqlSession session, Session process, TimeSpan? timeToLive)
    {
        ClusterVersion.Raise(session);
        ThrowIfNameTaken(process, ListNodes(session));
        session.Execute("DELETE FROM sessions WHERE agent_id = @agent", ("@agent", process.AgentId));
        List<ClusterNode> registered = ListNodes(session);
        if (timeToLive is not null && registered.FindAll(n => process.IsAlone || n.Session.IsAlone) is { Count: > 0 } others)
        {
            throw new ClusterOccupiedException(process, others);
        }
        ThrowIfDifferent(session, process, registered);
        ThrowIfAddressTaken(process, registered);
        int number = NumberAgent(session, process.AgentId);
        if (!process.IsContinued)
        {
            session.Execute("UPDATE agents SET draining = 0 WHERE agent_id = @agent", ("@agent", process.AgentId));
        }

        // Servers of 0.6.0 read the columns from reads_references on.
        session.Execute(
            $"""
            INSERT INTO sessions (
                incarnation, agent_id, endpoints, zone, agent_group, capacity, program_version, shared_settings, alone, expires_at, steady_since,
                draining, holder_id, is_cold,
                reads_references, sends_secret, knows_transactions, knows_quorums, knows_checkpoints, knows_regions, knows_elasticity, knows_queues)
            VALUES (
                @incarnation, @agent, @endpoints, @zone, @group, @capacity, @version, @settings, @alone, {session.Dialect.Now} + @ttl, {session.Dialect.Now},
                (SELECT draining FROM agents WHERE agent_id = @agent), @holder, @cold, 1, 1, 1, 1, 1, 1, 1, 1)
            """,
            ("@incarnation", process.Incarnation), ("@agent", process.AgentId), ("@endpoints", SqlJson.Write(process.Endpoints)),
            ("@zone", process.Zone), ("@group", process.AgentGroup), ("@capacity", process.Capacity), ("@version", process.Version),
            ("@holder", process.Holder), ("@cold", process.IsCold ? 1 : 0),
            ("@settings", SqlJson.Write(process.SharedSettings)), ("@alone", process.IsAlone ? 1 : 0), ("@ttl", (long?)timeToLive?.TotalMilliseconds));
        HolderSql.Register(session, process, registered);
        BrokerIdSql.Assign(session, process, number, registered);
        SettingSql.AddStart(session, process.Incarnation);
        SettingJournal.TryBegin(session);
        return number;
    }

    // A process replaces an older one of its name, but never one of another agent group. Otherwise a copied setting could stop that group's server.
    private static void ThrowIfNameTaken(Session process, List<ClusterNode> registered)
    {
        if (registered.Find(n => n.AgentId == process.AgentId && n.Session.AgentGroup != process.AgentGroup) is { } other)
        {
            throw new RegistrationRefusedException(
                $"A server of another agent group has the agent id '{process.AgentId}'. Correct Cluster:AgentId or Cluster:AgentGroup.",
                [other]) { EndsWithTheirSessions = true };
        }
    }

    // Registrations run one after the other, because each raises the cluster's version first. So two new processes always see each other.
    private static void ThrowIfDifferent(SqlSession session, Session process, List<ClusterNode> registered)
    {
        Dictionary<Guid, string> differences = [];
        TimeSpan timeToLiveMax = TimeSpan.Zero;
        foreach ((Guid incarnation, string settings) in session.Query("SELECT incarnation, shared_settings FROM sessions", row => (row.Guid(0), row.Text(1))))
        {
            Dictionary<string, string> others = SqlJson.Read(settings);
            string[] different = [.. process.SharedSettings.Where(s => others.TryGetValue(s.Key, out string? other) && other != s.Value)
                .Select(s => $"{s.Key} is '{s.Value}' here and '{others[s.Key]}' there.")];
            if (different.Length > 0)
            {
                differences.Add(incarnation, string.Join(' ', different));
                if (TimeSpan.TryParse(others.GetValueOrDefault("Cluster:SessionTimeToLive"), CultureInfo.InvariantCulture, out TimeSpan timeToLive))
                {
                    timeToLiveMax = timeToLive > timeToLiveMax ? timeToLive : timeToLiveMax;
                }
            }
        }
        if (differences.Count > 0)
        {
            List<ClusterNode> others = registered.FindAll(n => differences.ContainsKey(n.Incarnation));
            ClusterNode one = others.Find(n => !n.HasExpired) ?? others[0];
            throw new RegistrationRefusedException(
                $"All servers of a cluster need the same settings, but agent '{one.AgentId}' runs with others: {differences[one.Incarnation]}", others)
            {
                TimeToLiveMax = timeToLiveMax,
            };
        }
    }

    // Clients could not tell two processes at one address apart. The address of a dead process can be used again. API servers can share the address
    // of their load balancer, because each of them serves every request of their agent group.
    private static void ThrowIfAddressTaken(Session process, List<ClusterNode> registered)
    {
        HashSet<string> mine = new(process.Endpoints.Values.Select(HostAndPort), StringComparer.OrdinalIgnoreCase);
        foreach (ClusterNode other in registered.Where(n =>
            !n.HasExpired && (n.Session.Capacity > 0 || process.Capacity > 0 || n.Session.AgentGroup != process.AgentGroup)))
        {
            if (other.Session.Endpoints.Values.Select(HostAndPort).FirstOrDefault(mine.Contains) is { } taken)
            {
                throw new RegistrationRefusedException(
                    $"Agent '{other.AgentId}' advertises the address {taken} too. Each server needs its own: correct AdvertisedHost or "
                    + "Kafka:AdvertisedListeners.",
                    [other]) { EndsWithTheirSessions = true };
            }
        }

        static string HostAndPort(string address) => address[(address.LastIndexOf('/') + 1)..];
    }

    public static SessionRenewal Renew(SqlSession session, Guid incarnation, TimeSpan timeToLive, SessionReport report)
    {
        if (report.IsNews)
        {
            ClusterVersion.Raise(session);
        }
        if (Extend(session, incarnation, timeToLive, report, $"(expires_at IS NULL OR expires_at > {session.Dialect.Now})"))
        {
            return SessionRenewal.Renewed;
        }
        // A process that ends the session locks its row first. So either the session is gone here, or no process can take its leases before the commit.
        return Extend(session, incarnation, timeToLive, report, "1 = 1")
            ? new SessionRenewal(RenewalOutcome.Revived, LeaseSql.ListHeldBy(session, incarnation))
            : SessionRenewal.Ended;
    }

    public static bool Close(SqlSession session, Guid incarnation)
    {
        ClusterVersion.Raise(session);
        return session.Execute("DELETE FROM sessions WHERE incarnation = @incarnation", ("@incarnation", incarnation)) == 1;
    }

    // A process judges only its own agent group. The network of another group may have lost the database while its processes still run.
    public static int EndExpired(SqlSession session, Guid me, TimeSpan steadyFor)
    {
        ClusterVersion.Raise(session);
        return session.Execute(
            $"""
            DELETE FROM sessions WHERE expires_at <= {session.Dialect.Now} AND EXISTS (
                SELECT 1 FROM sessions m WHERE m.incarnation = @me AND m.steady_since <= {session.Dialect.Now} - @steady
                   AND coalesce(m.agent_group, '') = coalesce(sessions.agent_group, '')
                   AND (m.expires_at IS NULL OR m.expires_at > {session.Dialect.Now} + @steady / 3))
            """,
            ("@me", me), ("@steady", (long)steadyFor.TotalMilliseconds));
    }

    public static bool SetDraining(SqlSession session, string agentId, bool draining)
    {
        ClusterVersion.Raise(session);
        (string, object?)[] values = [("@draining", draining ? 1 : 0), ("@agent", agentId)];
        bool isLive = session.Execute("UPDATE sessions SET draining = @draining WHERE agent_id = @agent", values) > 0;
        return (isLive || !draining) && session.Execute("UPDATE agents SET draining = @draining WHERE agent_id = @agent", values) > 0;
    }

    public static bool SetImpaired(SqlSession session, string agentId, bool impaired)
    {
        ClusterVersion.Raise(session);
        return session.Execute(
            """
            UPDATE sessions SET draining = CASE WHEN @impaired = 1 THEN 1 ELSE (SELECT a.draining FROM agents a WHERE a.agent_id = @agent) END
             WHERE agent_id = @agent
            """,
            ("@impaired", impaired ? 1 : 0), ("@agent", agentId)) > 0;
    }

    public static List<ClusterNode> ListNodes(SqlSession session)
    {
        long now = session.Scalar($"SELECT {session.Dialect.Now}")!.Value;
        return session.Query(Nodes, row => Map(row, now));
    }

    /// <summary>Reads only the version, with one statement. Processes do this once a second.</summary>
    public static ClusterChanges ReadVersion(SqlSession session)
    {
        List<(long Version, string? Group)> rows = session.Query(
            $"""
            SELECT m.version, e.agent_group FROM membership m LEFT JOIN (
                SELECT DISTINCT coalesce(agent_group, '') AS agent_group FROM sessions WHERE expires_at <= {session.Dialect.Now}) e ON 1 = 1
            """,
            row => (row.Long(0), row.TextOrNull(1)));
        string[] groups = [.. rows.Select(r => r.Group).OfType<string>()];
        return new ClusterChanges(rows[0].Version, groups.Length > 0) { GroupsWithExpired = groups };
    }

    public static ClusterChanges ReadChanges(SqlSession session, long since)
    {
        ClusterChanges seen = ReadVersion(session);
        SettingChanges settings = SettingSql.ReadChanges(session, since, seen.Version);
        return seen with
        {
            Nodes = ListNodes(session),
            Holders = HolderSql.List(session),
            Topics = TopicSql.ListChanged(session, since),
            DeletedTopics = since == 0 ? [] : TopicSql.ListDeletedSince(session, since),
            Leases = LeaseSql.ListChanged(session, since),
            Settings = settings.All,
            ChangedSettings = settings.Changed,
        };
    }

    // Processes renew their sessions at least three times in a time-to-live. If less than a third is left, the store may have been away, and sessions of
    // running processes may have expired. So the process's steady time restarts, even if its own session has not expired.
    private static bool Extend(SqlSession session, Guid incarnation, TimeSpan timeToLive, SessionReport report, string condition) =>
        session.Execute(
            $"""
            UPDATE sessions SET fault = @fault,
                   steady_since = CASE WHEN expires_at <= {session.Dialect.Now} + @ttl / 3 THEN {session.Dialect.Now} ELSE steady_since END,
                   expires_at = {session.Dialect.Now} + @ttl, unreachable = @unreachable, object_written_at = {session.Dialect.Now} - @writtenAgo
             WHERE incarnation = @incarnation AND {condition}
            """,
            ("@ttl", (long)timeToLive.TotalMilliseconds), ("@unreachable", string.Join(',', report.Unreachable.Select(id => id.ToString("D")))),
            ("@fault", report.Fault),
            ("@writtenAgo", (long?)report.ObjectWrittenAgo?.TotalMilliseconds), ("@incarnation", incarnation)) == 1;

    private static ClusterNode Map(SqlRow row, long now) => new(
        new Session(row.Guid(0), row.Text(1), SqlJson.Read(row.Text(2)))
        {
            Zone = row.TextOrNull(3) ?? "", AgentGroup = row.TextOrNull(4) ?? "", Capacity = row.Int(5), Version = row.Text(6),
            IsAlone = row.Int(12) == 1, Holder = row.Int(16), IsCold = row.Int(17) == 1,
        },
        row.Int(7), row.Int(8) == 1, !row.IsNull(9) && row.Long(9) <= now,
        new SessionReport(
            row.IsNull(10) ? null : TimeSpan.FromMilliseconds(now - row.Long(10)),
            [.. row.Text(11).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(id => Guid.Parse(id, CultureInfo.InvariantCulture))])
        {
            Fault = row.TextOrNull(13),
        })
    {
        IsImpaired = row.Int(8) == 1 && row.Int(14) == 0,
        BrokerIds = row.TextOrNull(15) is { } ids ? BrokerIdSql.Read(ids) : null,
    };
}
