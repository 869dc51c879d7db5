using System.Diagnostics.CodeAnalysis;

namespace StreamHouse.Raft.Tests.World;

/// <summary>An invariant does not hold.</summary>
internal sealed class Violation(string invariant, string detail) : Exception($"{invariant}: {detail}")
{
    public static void Unless([DoesNotReturnIf(false)] bool holds, string invariant, string detail)
    {
        if (!holds)
        {
            throw new Violation(invariant, detail);
        }
    }
}
