using StreamHouse.Client.Async;

namespace StreamHouse.Client.Topics;

/// <summary>Tells people which ACLs a user has. They belong to its name, so they outlast its removal.</summary>
internal static class UserRights
{
    /// <summary>Explains a refusal of <see cref="MayNameTopics"/>.</summary>
    public const string TopicRule = "A topic's name has only letters, digits, dots, dashes and underscores.";

    /// <summary>Whether an ACL with this name can ever apply to a topic. The server accepts any name, as Kafka does.</summary>
    public static bool MayNameTopics(string name) => name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '*');

    /// <summary>Whether an ACL names the user, or everybody.</summary>
    public static bool Applies(AccessRule rule, string user) => rule.Principal == $"User:{user}" || rule.Principal == "User:*";

    /// <summary>Says in a sentence that a new user has rights already. Returns null if it has none.</summary>
    public static async Task<string?> DescribeAsync(SecurityAdmin security, string user, CancellationToken ct)
    {
        int count = (await security.ListAclsAsync(ct).OffContext()).Count(rule => !rule.IsDenial && Applies(rule, user));
        return count == 0 ? null : $"It has rights already, from {count} ACL{(count == 1 ? "" : "s")} for its name or for everybody.";
    }
}
