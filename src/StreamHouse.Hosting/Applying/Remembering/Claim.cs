using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Hosting.Applying.Remembering;

/// <summary>
/// Names the things that a file can declare. Claims are stored, so the hashed texts must never change. A topic is known by its id, so that a later
/// one of the same name does not belong to the file.
/// </summary>
internal static class Claim
{
    private const string RightKind = "right";
    private const int HashBytes = 12;

    public static string OfSetting(string agentGroup, string name) => Of("setting", agentGroup, name);

    public static string OfTopic(TopicDescription topic) => Of("topic", IdOf(topic));

    public static string OfTopicSetting(TopicDescription topic, string name) => Of("topic", IdOf(topic), name);

    public static string OfSubject(string subject) => Of("subject", subject);

    public static string OfCompatibility(string subject) => Of("level", subject);

    public static string OfQueue(TopicDescription topic, string group) => Of("queue", IdOf(topic), group);

    public static string OfMirror(TopicDescription topic) => Of("mirror", IdOf(topic));

    public static string OfMirrorLimit(TopicDescription topic) => Of("limit", IdOf(topic));

    public static string OfPattern(string agentGroup, string link, string pattern) => Of("pattern", agentGroup, link.ToLowerInvariant(), pattern);

    public static string OfPatternLimit(string agentGroup, string link, string pattern) => Of("limit", agentGroup, link.ToLowerInvariant(), pattern);

    public static string OfQuota(QuotaEntity entity, string name) => Of("quota", Rule.IdOf(entity), name);

    public static string OfRight(Acl acl) => Of(RightKind, Rule.IdOf(acl));

    public static bool IsOfRight(string claim) => claim.StartsWith(RightKind, StringComparison.Ordinal);

    public static string Hash(params IEnumerable<string> parts) =>
        Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))).AsSpan(0, HashBytes));

    private static string IdOf(TopicDescription topic) => topic.Id.Value.ToString("N");

    private static string Of(string kind, params IEnumerable<string> parts) => $"{kind}:{Hash(parts)}";
}
