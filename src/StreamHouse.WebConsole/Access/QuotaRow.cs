using System.Globalization;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.WebConsole.Access;

/// <summary>One quota of one subject.</summary>
/// <param name="Subject">Whom it applies to.</param>
/// <param name="Name">Kafka's name of the quota.</param>
/// <param name="Value">The limit.</param>
public sealed record QuotaRow(QuotaSubject Subject, string Name, double Value)
{
    internal const string OfAddresses = "connection_creation_rate";

    internal static IReadOnlyList<(string Name, string Title)> Kinds { get; } =
    [
        ("producer_byte_rate", "Produced bytes"), ("consumer_byte_rate", "Consumed bytes"), ("request_percentage", "Percent of a core"),
        ("controller_mutation_rate", "Partition changes per second"), (OfAddresses, "New connections per second"),
    ];

    internal string Title => Kinds.FirstOrDefault(kind => kind.Name == Name).Title ?? Name;

    internal string Limit => SettingUnits.ToTyped(Name, Value.ToString(CultureInfo.InvariantCulture));

    internal string Whom => ForeignText.Printable(string.Join(
        ", ", new[] { Part("user", Subject.User), Part("client", Subject.ClientId), Part("address", Subject.Ip) }.OfType<string>()));

    private static string? Part(string kind, string? name) => name is null ? null : name == QuotaSubject.Each ? $"each {kind}" : $"{kind} {name}";
}
