using StreamHouse.Testing.Faults;

namespace StreamHouse.Testing;

/// <summary>How an append fails.</summary>
public enum AppendFailure
{
    /// <summary>The batch is not stored, and the producer may try again. Kafka's clients get <c>NOT_ENOUGH_REPLICAS</c>.</summary>
    Retriable,

    /// <summary>The batch is not stored, and trying again is of no use. Kafka's clients get <c>INVALID_RECORD</c>.</summary>
    Permanent,

    /// <summary>The batch is stored, but the producer gets a timeout. A producer without idempotence then stores it twice.</summary>
    AnswerLost,
}

/// <summary>Makes appends fail or wait, until it is disposed. If several faults match an append, the oldest applies. Thread-safe.</summary>
public sealed class AppendFault : IDisposable
{
    private readonly AppendFaults _faults;
    private readonly FaultRule _rule;

    internal AppendFault(AppendFaults faults, FaultRule rule)
    {
        (_faults, _rule) = (faults, rule);
        faults.Add(rule);
    }

    /// <summary>The number of batches that have failed or had to wait.</summary>
    public int Hits => _rule.Hits;

    /// <summary>Completes when the first batch has failed, or waits. It is cancelled if the fault or the server is disposed before that.</summary>
    public Task Reached => _rule.Reached;

    /// <summary>Ends the fault. Waiting batches go on.</summary>
    public void Dispose() => _faults.Remove(_rule);
}
