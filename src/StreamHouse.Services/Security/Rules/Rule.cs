using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security.Rules;

/// <summary>One stored document. Exactly one of its parts is set. A document of a newer version may have none that this one knows.</summary>
internal sealed record Rule(
    Acl? Acl = null, User? User = null, Quota? Quota = null, ClusterSecret? Secret = null, RecordRules? Records = null, Logouts? Logouts = null)
{
    public const string SecretId = "secret";

    /// <summary>Of a copied ACL: the mirrors that need it, in order. Null for one that was made here. Older servers ignore it.</summary>
    public IReadOnlyList<string>? CopiedFor { get; init; }

    /// <summary>An ACL on a subject. Older servers ignore this part. In <see cref="Acl"/> they would show it to Kafka's clients.</summary>
    public Acl? SubjectAcl { get; init; }

    /// <summary>Of an ACL: true if somebody has added it without a file. Older servers ignore it, and do not set it.</summary>
    public bool? IsByHand { get; init; }

    /// <summary>What a file has declared. Older servers ignore this part.</summary>
    public AppliedFile? File { get; init; }

    public static string IdOf(Acl acl) => Hash("acl", JsonSerializer.SerializeToUtf8Bytes(acl, RuleJson.Default.Acl));

    public static string IdOf(string user) => Hash("user", Encoding.UTF8.GetBytes(user));

    public static string IdOf(QuotaEntity entity) => Hash("quota", JsonSerializer.SerializeToUtf8Bytes(entity, RuleJson.Default.QuotaEntity));

    public static string IdOf(AppliedFile file) =>
        Hash(file.IsOfStart ? "start-file" : "file", Encoding.UTF8.GetBytes($"{file.AgentGroup}/{file.Name}"));

    public static string IdOfRecords(string topic) => Hash("records", Encoding.UTF8.GetBytes(topic));

    public static string IdOfLogouts(string user) => Hash("logouts", Encoding.UTF8.GetBytes(user));

    public static Rule Parse(string document) => JsonSerializer.Deserialize(document, RuleJson.Default.Rule)!;

    public string Format() => JsonSerializer.Serialize(this, RuleJson.Default.Rule);

    // Names can be longer than a database allows in a key. The ids are stored, so the hashed bytes must never change.
    private static string Hash(string kind, byte[] identity) => $"{kind}:{Convert.ToHexStringLower(SHA256.HashData(identity))}";
}

/// <summary>The stored form of rules.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(Rule))]
internal sealed partial class RuleJson : JsonSerializerContext;
