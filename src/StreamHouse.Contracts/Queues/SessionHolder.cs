using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Contracts.Queues;

/// <summary>
/// The holder of a share session's locks. Its low bits name the member, who may acknowledge through any session. Its high bits name the session,
/// whose end releases only its own records.
/// </summary>
public static class SessionHolder
{
    private const long MemberBits = (1L << 40) - 1;

    /// <summary>Creates the holder of a session.</summary>
    /// <param name="member">The member's id.</param>
    /// <param name="session">A number that no other session of the member has, on any server.</param>
    public static long Of(string member, ulong session) =>
        ((long)StableHash.Of(member) & MemberBits) | ((long)StableHash.Mix(session) & ~MemberBits);

    /// <summary>Whether two holders are sessions of the same member.</summary>
    public static bool AreOneMember(long holder, long other) => ((holder ^ other) & MemberBits) == 0;
}
