using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Insight;

/// <summary>Lists the work that a restore or an undelete leaves to the operator. It is no fault, so it does not change the health.</summary>
internal static class Reminders
{
    private const int NamesMax = 10;

    /// <param name="topics">The topics.</param>
    /// <param name="caller">A user who may monitor the cluster. Topics that it may not see are counted, but not named.</param>
    public static string[] List(ITopicCatalog topics, Caller caller)
    {
        string?[] all = [OfPausedTopics(topics, caller), OfMissingUsers(caller.Access)];
        return [.. all.OfType<string>()];
    }

    private static string? OfPausedTopics(ITopicCatalog topics, Caller caller)
    {
        string[] paused = [.. topics.List().Where(topic => topic.Config.IsCleanupPaused).Select(topic => topic.Name)];
        string[] named = Array.FindAll(paused, name => caller.May(RightTo.DescribeTopic, name) && caller.May(RightTo.DescribeTopicSettings, name));
        string which = named.Length > 0 ? Join(named, paused.Length) : $"{paused.Length} topic{(paused.Length == 1 ? "" : "s")}";
        return paused.Length == 0 ? null
            : $"Retention and compaction are paused for {which}. When you have checked the records, run 'streamctl topic resume --all'.";
    }

    // The ACLs survive a restore that loses the users. With tokens or certificates, a user needs no password.
    private static string? OfMissingUsers(AccessControl access)
    {
        if (!access.HasLogins || access.Options.TokenKeys.Length > 0 || access.Options.CertificateRules.Length > 0)
        {
            return null;
        }
        AccessRules rules = access.Rules.Current;
        string[] missing =
        [
            .. rules.Acls.All.Select(acl => acl.Principal).Distinct()
                .Where(principal => principal.StartsWith(Acl.UserPrefix, StringComparison.Ordinal))
                .Select(principal => principal[Acl.UserPrefix.Length..])
                .Where(user => user is not (Acl.Wildcard or User.Anonymous) && !rules.Users.ContainsKey(user)),
        ];
        return missing.Length == 0 ? null
            : $"ACLs name users who do not exist: {Join(missing, missing.Length)}. A restore with --without-users loses all users. "
                + "Add them with 'streamctl user add', or remove their ACLs.";
    }

    private static string Join(string[] names, int total)
    {
        int others = total - Math.Min(names.Length, NamesMax);
        return string.Join(", ", names.Order(StringComparer.Ordinal).Take(NamesMax)) + (others > 0 ? $" and {others} more" : "");
    }
}
