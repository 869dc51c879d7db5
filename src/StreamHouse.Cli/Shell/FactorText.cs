using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>The warning before a replication factor falls.</summary>
internal static class FactorText
{
    /// <summary>Returns null unless the factor falls.</summary>
    public static string? OfFall(string subject, int before, int after, IReadOnlyList<string>? agents = null) => after < 1 || after >= before
        ? null
        : ForeignText.Printable(
            $"This lowers {subject} from {before} replicas to {after}{(agents is null ? "" : $", on {string.Join(", ", agents)}")}."
            + (after < 3 ? " One lost disk can then lose records." : ""));
}
