using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;
using static StreamHouse.Client.Administration.Conversions;

namespace StreamHouse.Client;

/// <summary>
/// Branches, restores and undeletes topics from checkpoints. No record is copied. The new topic has a new id, and begins with
/// <c>streamhouse.cleanup.paused=true</c>. Changes are not retried. Without a fitting checkpoint they fail with
/// <see cref="StreamHouseErrorCode.NoCheckpoint"/>.
/// </summary>
public sealed class RecoveryAdmin
{
    private readonly long? _laterRecordsMax;

    internal RecoveryAdmin(RetryingCaller caller, long? laterRecordsMax = null) => (Caller, _laterRecordsMax) = (caller, laterRecordsMax);

    /// <summary>For the calls of a backup, which only streamctl makes.</summary>
    internal RetryingCaller Caller { get; }

    /// <summary>Lists the checkpoints.</summary>
    public async Task<CheckpointsInfo> ListCheckpointsAsync(CancellationToken ct = default)
    {
        ListCheckpointsResponse list =
            await Caller.CallAsync(RecoveryService.ListCheckpoints, new ListCheckpointsRequest(), isRepeatable: true, ct).OffContext();
        return new(
            [.. list.Checkpoints.Select(InfoOf)], TimeSpan.FromMilliseconds(list.WindowMs), list.HasBackupAtMs ? ToTime(list.BackupAtMs) : null,
            list.Problem.Length > 0 ? list.Problem : null);
    }

    /// <summary>Waits for a checkpoint with everything that was acknowledged before this call.</summary>
    public async Task<CheckpointInfo> CreateCheckpointAsync(CancellationToken ct = default) =>
        InfoOf((await Caller.CallOnceAsync(RecoveryService.CreateCheckpoint, new CreateCheckpointRequest(), ct).OffContext()).Checkpoint);

    /// <summary>Makes a second topic with the records that the first had at a time.</summary>
    /// <param name="at">Chooses the newest checkpoint at or before this time. Null waits for a new one.</param>
    /// <param name="withGroups">Whether it gets the offsets of the consumer groups that the caller may use.</param>
    public Task<BranchInfo> BranchTopicAsync(
        string topic, string name, DateTimeOffset? at = null, bool withGroups = false, bool dryRun = false, CancellationToken ct = default) =>
        SendAsync(new BranchTopicRequest { Topic = topic, Name = name, Groups = withGroups, DryRun = dryRun }, at, ct);

    /// <summary>Sets a topic's records, settings and group offsets back to a time. Its present state can be undeleted under another name.</summary>
    /// <exception cref="StreamHouseException"><see cref="StreamHouseErrorCode.GroupSubscribedToTopic"/> while groups read it.</exception>
    public Task<BranchInfo> RestoreTopicAsync(string topic, DateTimeOffset at, bool dryRun = false, CancellationToken ct = default) =>
        SendAsync(new BranchTopicRequest { Topic = topic, Purpose = BranchPurpose.Restore, DryRun = dryRun }, at, ct);

    /// <summary>Brings back a deleted topic, with its settings and group offsets.</summary>
    /// <param name="name">Another name for it.</param>
    /// <param name="id">Chooses among deleted topics of one name. Null takes the last.</param>
    /// <param name="replace">Deletes a later topic of the same name, which can be undeleted in turn.</param>
    public Task<BranchInfo> UndeleteTopicAsync(
        string topic, string? name = null, Guid? id = null, bool replace = false, bool dryRun = false, CancellationToken ct = default)
    {
        BranchTopicRequest request = new() { Topic = topic, Name = name ?? topic, Purpose = BranchPurpose.Undelete, Replace = replace, DryRun = dryRun };
        if (id is not null)
        {
            request.DeletedId = $"{id}";
        }
        return SendAsync(request, at: null, ct);
    }

    /// <summary>Lists the topics that can be undeleted, newest first.</summary>
    public async Task<IReadOnlyList<DeletedTopicInfo>> ListDeletedTopicsAsync(CancellationToken ct = default)
    {
        ListDeletedTopicsResponse list =
            await Caller.CallAsync(RecoveryService.ListDeletedTopics, new ListDeletedTopicsRequest(), isRepeatable: true, ct).OffContext();
        return [.. list.Topics.Select(t => new DeletedTopicInfo(Guid.Parse(t.Id), t.Name, ToTime(t.DeletedAtMs), ToTime(t.DeletedAtMs + list.WindowMs)))];
    }

    /// <summary>Names the other topics that descend from the same original. They keep their records if this one is deleted.</summary>
    public async Task<IReadOnlyList<string>> ListBranchesAsync(string topic, CancellationToken ct = default) =>
        (await Caller.CallAsync(RecoveryService.ListBranches, new ListBranchesRequest { Topic = topic }, isRepeatable: true, ct).OffContext()).Topics;

    /// <summary>Returns an instance whose restores and undeletes refuse to remove more records than a plan has counted. Null accepts any.</summary>
    internal RecoveryAdmin Within(long? laterRecordsMax) => new(Caller, laterRecordsMax);

    /// <summary>Runs a list that only adds advice. It is empty if the server is older, slow, or refuses.</summary>
    internal static async Task<IReadOnlyList<T>> TryListAsync<T>(Func<CancellationToken, Task<IReadOnlyList<T>>> list, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(TimeSpan.FromSeconds(5));
        try
        {
            return await list(limit.Token).OffContext();
        }
        catch (Exception e) when (e is StreamHouseException or OperationCanceledException)
        {
            return [];
        }
    }

    private static CheckpointInfo InfoOf(MetadataCheckpoint found) => new(found.Name, ToTime(found.TakenAtMs), found.Rows, found.Bytes);

    private async Task<BranchInfo> SendAsync(BranchTopicRequest request, DateTimeOffset? at, CancellationToken ct)
    {
        if (at is { } time)
        {
            request.AtMs = time.ToUnixTimeMilliseconds();
        }
        if (_laterRecordsMax is { } max)
        {
            request.LaterRecordsMax = max;
        }
        BranchTopicResponse made = await Caller.CallOnceAsync(RecoveryService.BranchTopic, request, ct).OffContext();
        return new(made.Topic, made.Partitions, InfoOf(made.Checkpoint), made.Records, made.LaterRecords, made.Groups, made.IncompletePartitions);
    }
}
