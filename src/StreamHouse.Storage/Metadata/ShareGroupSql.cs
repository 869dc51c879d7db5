using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Storage.Metadata;

/// <summary>
/// Reads and writes the members in <c>queue_groups</c>. If a consumer group has got the same id in a race, the share group hides it.
/// </summary>
internal static class ShareGroupSql
{
    private const string Groups = "SELECT group_id, epoch, CASE WHEN members IS NULL THEN 0 ELSE 1 END FROM queue_groups";

    /// <summary>Finds a group of any type.</summary>
    public static StoredGroup? FindAny(SqlSession session, string group) =>
        session.Query($"{Groups} WHERE group_id = @group", Map, ("@group", group)).FirstOrDefault() ?? GroupSql.Find(session, group);

    /// <summary>Lists the groups of all types.</summary>
    public static List<StoredGroup> ListAll(SqlSession session) =>
        [.. session.Query(Groups, Map).UnionBy(GroupSql.List(session), g => g.Group).OrderBy(g => g.Group, StringComparer.Ordinal)];

    /// <summary>Lists the groups of all types whose members are stored.</summary>
    public static List<string> ListAllWithMembers(SqlSession session) => [.. GroupSql.ListGroupsWithMembers(session).Union(ListWithMembers(session))];

    /// <summary>Reads the members of groups of all types.</summary>
    public static List<StoredMembers> ListAllMembers(SqlSession session, Func<string, bool>? isWanted) =>
    [
        .. GroupSql.ListMembers(session, isWanted),
        .. ListWithMembers(session).Where(group => isWanted?.Invoke(group) != false).SelectMany(group => session.Query(
            "SELECT group_id, epoch, 1, members FROM queue_groups WHERE group_id = @group AND members IS NOT NULL",
            static row => new StoredMembers(Map(row), row.Bytes(3)), ("@group", group))),
    ];

    public static bool Save(SqlSession session, StoredGroup group, byte[]? members, CoordinatorLease? lease)
    {
        // Only members create the row. Otherwise a repeated write could revive a deleted group.
        if (members is not null && !QueueAdminSql.IsGroup(session, group.Group))
        {
            ClusterVersion.Raise(session);
            QueueAdminSql.AddGroup(session, group.Group);
        }

        // The cluster's version is locked before a lease, to avoid deadlocks.
        if (lease is not null)
        {
            GroupSql.LockLease(session, lease);
        }
        int stored = session.Execute(
            "UPDATE queue_groups SET epoch = @epoch, members = @members WHERE group_id = @group AND epoch <= @epoch",
            ("@group", group.Group), ("@epoch", group.Generation), ("@members", members));
        if (stored == 0 && members is not null && !QueueAdminSql.IsGroup(session, group.Group))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "The group has just been deleted. Join again.");
        }
        return true;
    }

    /// <summary>Refuses a change that only consumer groups allow.</summary>
    public static void RefuseShare(SqlSession session, string group, BrokerErrorCode error)
    {
        if (QueueAdminSql.IsGroup(session, group))
        {
            throw new BrokerException(error, GroupErrors.IsShareGroup);
        }
    }

    private static List<string> ListWithMembers(SqlSession session) =>
        session.Query("SELECT group_id FROM queue_groups WHERE members IS NOT NULL ORDER BY group_id", static row => row.Text(0));

    // Share groups never expire, so the row does not say since when one is empty.
    private static StoredGroup Map(SqlRow row) =>
        new(row.Text(0), row.Int(1), GroupType.Share.Name(), row.Int(2) == 1 ? null : DateTimeOffset.UnixEpoch) { IsShare = true };
}
