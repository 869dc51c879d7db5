using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Storage.Metadata;

/// <summary>Transactions on <c>replica_holders</c>.</summary>
internal static class HolderSql
{
    private const int Lost = (int)HolderState.Lost;

    /// <summary>Stores the holder of a new session. Any other log of its agent counts as lost.</summary>
    public static void Register(SqlSession session, Session process, List<ClusterNode> registered)
    {
        if (process.IsAlone && ReplicaSql.FindAnyTopic(session) is { } topic)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidConfig,
                $"Topic '{topic}' has the durability quorum, so only its replicas have its newest records. "
                + "A unified server cannot lead it. Start the fleet's agents instead.");
        }
        if (process.Holder == 0)
        {
            return;
        }
        if (registered.Find(n => n.Session.Holder == process.Holder) is { } twin)
        {
            throw new RegistrationRefusedException(
                $"Agent '{twin.AgentId}' has the same log of replicas. If this folder is a copy, remove 'replicas' from it.", [twin])
            {
                EndsWithTheirSessions = true,
            };
        }
        session.Execute(
            $"UPDATE replica_holders SET state = {Lost} WHERE agent_id = @agent AND id <> @id", ("@agent", process.AgentId), ("@id", process.Holder));
        session.Execute(
            $"""
            INSERT INTO replica_holders (id, agent_id, agent_group, zone, address, endpoints, state)
            VALUES (@id, @agent, @group, @zone, @address, @endpoints, 0)
            ON CONFLICT (id) DO UPDATE SET agent_id = @agent, agent_group = @group, zone = @zone, address = @address, endpoints = @endpoints,
                state = CASE WHEN replica_holders.state = {Lost} THEN 0 ELSE replica_holders.state END
            """,
            ("@id", process.Holder), ("@agent", process.AgentId), ("@group", process.AgentGroup), ("@zone", process.Zone),
            ("@address", process.HolderAddress), ("@endpoints", SqlJson.Write(process.Endpoints)));
    }

    public static List<ReplicaHolder> List(SqlSession session) => session.Query(
        """
        SELECT h.id, h.agent_id, a.node_id, h.zone, h.address, h.agent_group, h.state, h.successor, h.endpoints
          FROM replica_holders h JOIN agents a ON a.agent_id = h.agent_id ORDER BY a.node_id, h.id
        """,
        row => new ReplicaHolder(row.Int(0), row.Text(1), row.Int(2), row.Text(3), row.Text(4))
        {
            AgentGroup = row.Text(5),
            State = (HolderState)row.Int(6),
            Successor = row.TextOrNull(7),
            Endpoints = SqlJson.Read(row.Text(8)),
        });

    /// <summary>Changes the state of an agent's present log, if it has one.</summary>
    public static bool SetState(SqlSession session, string agentId, HolderState state, string? successor = null)
    {
        if (Find(session, agentId) is { } holder && (holder.State, holder.Successor) != (state, successor))
        {
            ClusterVersion.Raise(session);
            session.Execute(
                "UPDATE replica_holders SET state = @state, successor = @successor WHERE id = @id",
                ("@state", (int)state), ("@successor", successor), ("@id", holder.Id));
        }
        return true;
    }

    /// <summary>Whether some partition still counts on an agent's present log.</summary>
    public static bool HasReplicas(SqlSession session, string agentId) =>
        Find(session, agentId) is { } holder && ReplicaSql.List(session).Exists(r => r.Wanted.Concat(r.Leaving).Any(key => key.Holder == holder.Id));

    public static int Forget(SqlSession session, int holder)
    {
        ClusterVersion.Raise(session);
        return session.Execute(
            "DELETE FROM replica_holders WHERE id = @id AND NOT EXISTS (SELECT 1 FROM sessions WHERE holder_id = @id)", ("@id", holder));
    }

    private static ReplicaHolder? Find(SqlSession session, string agentId) =>
        List(session).Find(h => h.AgentId == agentId && h.State != HolderState.Lost);
}
