namespace StreamHouse.Contracts.Topics;

/// <summary>What <see cref="Partitions.Acks.All"/> guarantees for a topic. Set at creation and never changed.</summary>
public enum Durability
{
    /// <summary>The record is synced in the leader's node log. It survives a crash of the process or the operating system.</summary>
    Local = 0,

    /// <summary>The record is stored in an object that the manifest refers to. It survives the loss of every agent.</summary>
    Object = 1,

    /// <summary>A majority of the partition's replicas has synced the record. It survives the loss of the others.</summary>
    Quorum = 2,
}
