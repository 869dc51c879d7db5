using System.Diagnostics.CodeAnalysis;

namespace StreamHouse.Raft.Logs;

/// <summary>Checks rules that only a bug can break, in every build. The core refers to no other project, so it has its own check.</summary>
internal static class Invariant
{
    /// <exception cref="InvalidOperationException">The rule is broken.</exception>
    public static void Check([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
        {
            Fail(rule);
        }
    }

    [DoesNotReturn]
    private static void Fail(string rule) => throw new InvalidOperationException($"An invariant is broken: {rule}");
}
