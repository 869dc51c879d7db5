using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace StreamHouse.Contracts.Diagnostics;

/// <summary>Checks rules that only a bug can break. The checks run in every build.</summary>
/// <remarks>
/// A check that passes costs one branch. Keep its condition as cheap: no check for each record, and a constant as its rule. Bad input and faults of
/// the stores are not bugs, and get ordinary errors.
/// </remarks>
public static class Invariant
{
    /// <summary>Throws if a rule is broken. For code whose caller passes every exception to a <see cref="FailureLatch"/>, or has no engine.</summary>
    /// <param name="holds">Whether the rule holds.</param>
    /// <param name="rule">The rule, as a sentence.</param>
    /// <exception cref="BrokenInvariantException">The rule is broken.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check([DoesNotReturnIf(false)] bool holds, [ConstantExpected] string rule)
    {
        if (!holds)
        {
            throw Report(rule, latch: null);
        }
    }

    /// <summary>Fails the engine and then throws, if a rule is broken. So no catch block and no unobserved task can hide the failure.</summary>
    /// <param name="holds">Whether the rule holds.</param>
    /// <param name="rule">The rule, as a sentence.</param>
    /// <param name="latch">The latch of the engine.</param>
    /// <exception cref="BrokenInvariantException">The rule is broken.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Check([DoesNotReturnIf(false)] bool holds, [ConstantExpected] string rule, FailureLatch latch)
    {
        if (!holds)
        {
            throw Report(rule, latch);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static BrokenInvariantException Report(string rule, FailureLatch? latch)
    {
        BrokenInvariantException broken = new(rule);
        latch?.Fail(broken);
        return broken;
    }
}
