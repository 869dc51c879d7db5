using StreamHouse.Contracts;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.FrontEnds.Kafka.Quotas;

/// <summary>Converts between quota entities and their form in the protocol: parts with a type and a name, which is null for the default.</summary>
internal static class KafkaQuotas
{
    public const string User = "user";
    public const string ClientId = "client-id";
    public const string Ip = "ip";

    public static IEnumerable<(string Type, string? Name)> PartsOf(QuotaEntity entity) =>
        new (string Type, string? Name)[] { (ClientId, entity.ClientId), (Ip, entity.Ip), (User, entity.User) }
            .Where(part => part.Name is not null).Select(part => (part.Type, part.Name == QuotaEntity.Default ? null : part.Name));

    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>.</exception>
    public static QuotaEntity EntityOf(IEnumerable<(string Type, string? Name)> parts) =>
        parts.Aggregate(default(QuotaEntity), (entity, part) => part switch
    {
        (_, "") => throw Invalid("The name of an entity must not be empty. Use null for the default."),
        (User, var name) => entity with { User = name ?? QuotaEntity.Default },
        (ClientId, var name) => entity with { ClientId = name ?? QuotaEntity.Default },
        (Ip, var name) => entity with { Ip = name ?? QuotaEntity.Default },
        _ => throw Invalid($"The type of an entity must be {User}, {ClientId} or {Ip}."),
    });

    public static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);
}
