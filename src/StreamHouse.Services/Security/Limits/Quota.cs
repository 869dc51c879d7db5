using System.Net;
using StreamHouse.Contracts;

namespace StreamHouse.Services.Security.Limits;

/// <summary>Whom quotas apply to. A null part is absent. An empty one is the default for all names that have no quota of their own.</summary>
internal readonly record struct QuotaEntity(string? User = null, string? ClientId = null, string? Ip = null)
{
    /// <summary>The name of the default.</summary>
    public const string Default = "";

    /// <summary>Client ids can be 32 KiB long. Quotas tell them apart by this many characters.</summary>
    public const int NameCharsMax = 255;

    public override string ToString() =>
        string.Join(", ", new[] { Part("user", User), Part("client id", ClientId), Part("address", Ip) }.OfType<string>());

    private static string? Part(string kind, string? name) => name is null ? null : name == Default ? $"each {kind}" : $"{kind} '{name}'";
}

/// <summary>The quotas of one entity.</summary>
/// <param name="Entity">Whom they apply to.</param>
/// <param name="Values">The values by <see cref="QuotaKind.Name"/>. Never empty.</param>
internal sealed record Quota(QuotaEntity Entity, IReadOnlyDictionary<string, double> Values)
{
    /// <summary>Checks changes of an entity's quotas. A null value removes a quota.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>.</exception>
    public static void Check(QuotaEntity entity, IReadOnlyDictionary<string, double?> changes)
    {
        IReadOnlyList<QuotaKind> kinds = entity.Ip is null ? QuotaKind.OfClients : [QuotaKind.Connections];
        string? problem = FindProblem(entity)
            ?? changes.Select(c => c.Value is { } value ? FindProblem(kinds, c.Key, value) : null).FirstOrDefault(p => p is not null);
        if (problem is not null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, problem);
        }
    }

    private static string? FindProblem(QuotaEntity entity) => entity switch
    {
        (null, null, null) => "A quota needs a user, a client id or an address.",
        ({ Length: > QuotaEntity.NameCharsMax }, _, _) or (_, { Length: > QuotaEntity.NameCharsMax }, _) =>
            $"A name in a quota can have at most {QuotaEntity.NameCharsMax} characters.",
        (_, _, null) or (null, null, QuotaEntity.Default) => null,
        (null, null, { } ip) => IPAddress.TryParse(ip, out _) ? null : $"'{ip}' is not an IP address.",
        _ => "The quota of an address cannot also name a user or a client id.",
    };

    private static string? FindProblem(IReadOnlyList<QuotaKind> kinds, string name, double value) =>
        kinds.FirstOrDefault(k => k.Name == name) is not { } kind
            ? $"There is no quota '{name}' here. Use {string.Join(", ", kinds.Select(k => k.Name))}."
        : !double.IsFinite(value) || value <= 0 ? $"{name} must be greater than 0."
        : kind.WholeMax is { } max && (value > max || !double.IsInteger(value)) ? $"{name} must be a whole number, at most {max:F0}."
        : null;
}
