namespace StreamHouse.Services.Security.Limits;

/// <summary>What a quota limits. Each server counts by itself, as in Kafka.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="BurstSeconds">A client that was idle may use the amount of this many seconds at once.</param>
/// <param name="Slowdown">The reason in the metrics.</param>
/// <param name="WholeMax">The largest value if the value must be a whole number. Null if it may have a fraction.</param>
internal sealed record QuotaKind(string Name, double BurstSeconds, Slowdown Slowdown, double? WholeMax)
{
    public static QuotaKind ProducedBytes { get; } = new("producer_byte_rate", 1, Slowdown.ProducedBytes, long.MaxValue);

    public static QuotaKind FetchedBytes { get; } = new("consumer_byte_rate", 1, Slowdown.FetchedBytes, long.MaxValue);

    /// <summary>
    /// The share of one thread's time, in percent. It applies to every request, also to those that change quotas. So it has Kafka's bounds: a pause
    /// lasts one second at most, and the time of a request is forgotten after eleven.
    /// </summary>
    public static QuotaKind RequestTime { get; } =
        new("request_percentage", 1, Slowdown.RequestTime, null) { PauseMax = TimeSpan.FromSeconds(1), CostSecondsMax = 11 };

    /// <summary>Partitions that are created or deleted.</summary>
    public static QuotaKind Mutations { get; } = new("controller_mutation_rate", 11, Slowdown.Mutations, null);

    /// <summary>New connections. This is the only quota of addresses.</summary>
    public static QuotaKind Connections { get; } = new("connection_creation_rate", 1, Slowdown.Connections, int.MaxValue);

    /// <summary>The quotas of users and client ids.</summary>
    public static IReadOnlyList<QuotaKind> OfClients { get; } = [ProducedBytes, FetchedBytes, RequestTime, Mutations];

    /// <summary>The longest pause after one request.</summary>
    public TimeSpan PauseMax { get; private init; } = TimeSpan.MaxValue;

    /// <summary>The most unpaid cost that a client can have. Null for the limit of <see cref="RateTable{TKey}"/>.</summary>
    public double? CostSecondsMax { get; private init; }
}
