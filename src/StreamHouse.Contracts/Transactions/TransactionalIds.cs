namespace StreamHouse.Contracts.Transactions;

/// <summary>Rules for transactional ids.</summary>
public static class TransactionalIds
{
    /// <summary>The longest id, in characters. Kafka sets no limit. Such an id still fits into the key of a metadata table.</summary>
    public const int LengthMax = 800;

    /// <summary>Whether a producer may have this id.</summary>
    public static bool IsValid(string? id) => id is { Length: > 0 and <= LengthMax } && !id.Contains('\0', StringComparison.Ordinal);

    /// <summary>Throws if no producer can have this id.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>.</exception>
    public static void ThrowIfInvalid(string? id)
    {
        if (!IsValid(id))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest, $"A transactional id must have 1 to {LengthMax} characters, and none of them may be U+0000.");
        }
    }
}
