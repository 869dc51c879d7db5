using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Recovery.Ownership;

/// <summary>What a database and its bucket say about the owner.</summary>
/// <param name="State">The database's side.</param>
/// <param name="Newest">The bucket's newest milestone. Null if it has none.</param>
/// <param name="Location">The bucket's address.</param>
internal sealed record OwnerFindings(OwnerState State, ListedMilestone? Newest, string Location)
{
    private const string PutBack = "Put back the newest copy of the metadata if it still exists, because only that loses nothing.";

    public OwnerStanding Standing => State switch
    {
        _ when HasLaterMilestone => OwnerStanding.OldMetadata,
        _ when State.StoredIdentity == OwnerState.Lost => OwnerStanding.Lost,
        { IsSameDatabase: true } when HasUnseenFailover => OwnerStanding.OldMetadata,
        { IsSameDatabase: true } => OwnerStanding.Owner,
        _ => OwnerStanding.OtherDatabase,
    };

    /// <summary>Explains <see cref="Standing"/>.</summary>
    public string Reason => Standing switch
    {
        OwnerStanding.Owner => $"The database owns {Location}.",
        OwnerStanding.OldMetadata when HasLaterMilestone => $"{DescribeLater(Newest!.Key, Location)} {PutBack}",
        OwnerStanding.OldMetadata =>
            $"PostgreSQL has gone from timeline {State.StoredTimeline} to {State.Timeline} since the servers last ran, and does not replicate "
            + "synchronously. It may lack their last commits. Broker:AcceptOldMetadata brings those records back from the bucket.",
        OwnerStanding.Lost when HasLostChanges => $"{DescribeIdentity(State)} {PutBack}",
        _ => DescribeIdentity(State),
    };

    /// <summary>Whether there is proof that the database lacks changes. Then only a repair makes it the owner.</summary>
    public bool HasLostChanges => Standing == OwnerStanding.OldMetadata || State.LostChanges is not null;

    private bool HasLaterMilestone => Newest?.Number > State.Milestone;

    // After a clean stop, the last commit is a milestone, which the bucket has too.
    private bool HasUnseenFailover => State is { DistrustsFailovers: true, HasNewTimeline: true, StoredTimeline: not 0, IsStopped: false };

    /// <summary>Whether an unfinished take-over of this database has made a claim.</summary>
    public bool HasMade(EraClaim claim) => claim.Database == State.Identity && claim.TakeOverId == State.TakeOverId;

    /// <summary>Reads both sides.</summary>
    /// <exception cref="IOException">A store did not respond.</exception>
    public static async Task<OwnerFindings> ReadAsync(IOwnerStore metadata, MilestoneObjects milestones, CancellationToken ct)
    {
        ListedMilestone? newest = await milestones.FindNewestAsync((await ReadStateAsync()).Milestone, ct);

        // Read the database again after the listing: another process of this cluster may have set a milestone in the meantime.
        return new OwnerFindings(await ReadStateAsync(), newest, milestones.Location);

        async Task<OwnerState> ReadStateAsync() => await metadata.ReadOwnerAsync(null, ct)
            ?? throw new MetadataUnavailableException("The cluster has disappeared from the database. Perhaps it is being restored.");
    }

    public static string DescribeLater(string key, string location) =>
        $"This metadata is an older copy: '{key}' in {location} was made by newer metadata than this.";

    public static string DescribeIdentity(OwnerState state) => state.StoredIdentity == OwnerState.Lost
        ? $"A running server has found that this database no longer owns the bucket. {state.LostChanges ?? "It had replaced the server's database."}"
        : $"This database is not the one that owns the bucket: its identity is {state.Identity}, but the owner's is {state.StoredIdentity}. "
            + "It was copied, restored or upgraded.";
}
