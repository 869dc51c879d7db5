namespace StreamHouse.Client;

/// <summary>How fresh a read must be. Every level shows committed records only.</summary>
public enum ReadConsistency
{
    /// <summary>
    /// The leader answers from memory. While another process takes over a partition, the old leader may not know yet and may return an older end of
    /// the log.
    /// </summary>
    Strong = 0,

    /// <summary>
    /// The read sees every record that was acknowledged with <c>acks=all</c> before the request. The server checks its metadata store first. If the
    /// store does not respond, the client retries, and finally throws <see cref="StreamHouseErrorCode.TimedOut"/>.
    /// </summary>
    Linearizable = 1,

    /// <summary>Any server answers, and its end of the log may be a second old. This is the weakest level, despite its number.</summary>
    Eventual = 2,
}
