namespace StreamHouse.Client.Producers;

/// <summary>
/// The roles that a caller has taken under a partition's lock. It starts them after releasing the lock. Each role has one holder at a time.
/// </summary>
internal struct PartitionWork
{
    public bool StartsReports { get; set; }

    public bool StartsObserving { get; set; }

    public bool StartsLinger { get; set; }

    public bool StartsRecovery { get; set; }

    /// <summary>It is no role: the topic lets one rerouting run at a time.</summary>
    public bool AsksForRerouting { get; set; }
}
