using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Groups;

/// <summary>A member of a share group. Only its profile is stored.</summary>
internal sealed class ShareMember(ShareProfile profile)
{
    public ShareProfile Profile { get; set; } = profile;

    public int Epoch { get; set; }

    /// <summary>
    /// The epoch that the member has if it missed a response. Null after a change of coordinator, when it may have any earlier one.
    /// </summary>
    public int? PreviousEpoch { get; set; }

    /// <summary>The partitions that its next heartbeat gets.</summary>
    public List<TopicPartition> Target { get; set; } = [];

    /// <summary>Whether it has missed heartbeats. The others then read its partitions, so that no job waits for the end of its session.</summary>
    public bool IsLate { get; set; }

    /// <summary>Its partitions. Null until this coordinator has assigned them.</summary>
    public TopicAssignment[]? Assigned { get; set; }

    /// <summary>The epoch in which its partitions last changed.</summary>
    public int AssignedAt { get; set; }

    /// <summary>The timestamp of its last heartbeat.</summary>
    public long SeenAt { get; set; }

    public bool MayHave(int epoch) => epoch == Epoch || (epoch < Epoch && epoch == (PreviousEpoch ?? epoch));

    public GroupMember Describe() => new(Profile.Id, null, Profile.ClientId, Profile.ClientHost, default, default)
    {
        Progress = new(
            Epoch, IsClassic: false, Profile.RackId.Length > 0 ? Profile.RackId : null, Profile.Topics, "", Assigned ?? [], Assigned ?? []),
    };
}
