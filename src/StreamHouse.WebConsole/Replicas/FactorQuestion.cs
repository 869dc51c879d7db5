using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Replicas;

/// <summary>Shows the result of a change that lowers a replication factor.</summary>
internal static class FactorQuestion
{
    /// <summary>Returns null unless the factor falls.</summary>
    public static string? Describe(int before, int after) => after < 1 || after >= before ? null
        : $"This lowers the replicas from {before} to {after}.{(after < 3 ? " One lost disk can then lose records." : "")}";

    /// <summary>Proposes a change. It needs a confirmation only if the factor falls.</summary>
    public static Proposal Propose(string subject, int before, int after, Func<CancellationToken, Task> change) =>
        new(Describe(before, after), change) { Typed = subject };
}
