namespace StreamHouse.Contracts.Partitions;

/// <summary>How fresh the answer of a read must be. At every level readers see only committed records, and those never change.</summary>
public enum ReadConsistency
{
    /// <summary>
    /// Answers from the leader's memory. While a lease changes hands, a leader that does not know it yet may answer with an end below records that
    /// its successor has already acknowledged.
    /// </summary>
    Strong,

    /// <summary>
    /// Sees every record that was acknowledged with <see cref="Acks.All"/> before the request arrived. Before it answers, the leader reads the
    /// metadata to confirm that it still leads. Waiting requests share these reads.
    /// </summary>
    Linearizable,

    /// <summary>Any server answers, from a start and an end of the log that may be a second old.</summary>
    Eventual,
}
