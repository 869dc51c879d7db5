using System.Globalization;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>The seed of an audit's random choices. A normal run always makes the same choices, and the long run makes new ones.</summary>
internal static class AuditSeed
{
    private const int Fixed = 1;

    private static readonly int? Given = Setting("STREAMHOUSE_AUDIT_SEED");

    public static int? GivenRounds => Setting("STREAMHOUSE_AUDIT_ROUNDS");

    /// <summary>Whether this is a normal run without <c>STREAMHOUSE_AUDIT_SEED</c>.</summary>
    public static bool IsFixed { get; } = Given is null && !Tier.IsLong;

    public static int Next() => IsFixed ? Fixed : Given ?? Random.Shared.Next();

    private static int? Setting(string name) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out int value) ? value : null;
}
