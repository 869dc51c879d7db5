namespace StreamHouse.Storage.Migrating;

/// <summary>A migration or its undo cannot continue safely.</summary>
/// <param name="message">What is wrong.</param>
/// <param name="hint">What the operator can do.</param>
public sealed class MigrationRefusedException(string message, string hint) : Exception(message)
{
    /// <summary>What the operator can do.</summary>
    public string Hint { get; } = hint;

    /// <summary>Whether stored data is damaged or missing.</summary>
    public bool IsDamage { get; init; }
}
