namespace StreamHouse.Contracts.Diagnostics;

/// <summary>A bug has broken a rule that <see cref="Invariant"/> checks. The state in memory can be wrong, so a retry does not help.</summary>
/// <param name="rule">The rule, as a sentence.</param>
public sealed class BrokenInvariantException(string rule) : InvalidOperationException($"An invariant is broken: {rule}");
