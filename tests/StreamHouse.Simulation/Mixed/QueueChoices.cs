using StreamHouse.Contracts.Groups;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the workers' application sets for its queue. It has the server's defaults otherwise.</summary>
/// <param name="IsOrdered">Whether it asks for key order and more deliveries.</param>
/// <param name="HasTrueClocks">Whether no clock is set wrong. Backoffs and schedules use the wall clock.</param>
internal sealed record QueueChoices(bool IsOrdered, bool HasTrueClocks)
{
    /// <summary>Whether the producer schedules some records. They would pass others of their keys.</summary>
    public bool HasSchedules => !IsOrdered && HasTrueClocks;

    /// <summary>How many deliveries of a record a worker may fail, so that lost responses do not use up the rest.</summary>
    public int FailuresMax => IsOrdered ? 2 : 1;

    /// <summary>The rows that a creation over HTTP or gRPC stores.</summary>
    public Dictionary<string, string?> ToRows()
    {
        Dictionary<string, string?> rows = new() { [QueueDefaults.MarkName] = QueueDefaults.ServerMark };
        if (IsOrdered)
        {
            // Key order with schedules would forbid each split.
            (rows[QueueRules.OrderName], rows[QueueRules.DelayMaxName]) = ("key", "0");
        }
        if (IsOrdered || !HasTrueClocks)
        {
            rows[QueueRules.DeliveryLimitName] = "10";
            rows[QueueRules.BackoffName] = "0";
        }
        return rows;
    }
}
