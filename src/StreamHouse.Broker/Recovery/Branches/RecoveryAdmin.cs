using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Recovery.Branches;

/// <inheritdoc/>
internal sealed class RecoveryAdmin(CheckpointServices services, CheckpointRequests requests, BranchMaker branches, string? agentGroup) : IRecovery
{
    private readonly IMetadataStore _metadata = services.Metadata;

    public Task<RecoveryStatus> DescribeAsync(CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        RecoveryState state = await _metadata.ReadRecoveryAsync(withChanges: false, ct);
        string? obstacle = services.Obstacle;
        IReadOnlyList<KeptTopic> kept =
            obstacle is null && state.Mode != CheckpointMode.Dropped ? await _metadata.ListKeptTopicsAsync(agentGroup, name: null, ct) : [];
        return new RecoveryStatus(
            state.ListCheckpoints().ConvertAll(hold => hold.Checkpoint!), [.. kept.Select(k => k.Topic)], services.Options.Window, state.BackupAt,
            obstacle ?? state.Failure);
    });

    public Task<CheckpointInfo> CreateCheckpointAsync(CancellationToken ct) =>
        StorageFaults.TranslateAsync(async () => (await requests.ChooseAsync(at: null, ct)).Entry);

    public Task<BackupHold> HoldAsync(DateTimeOffset? at, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        ChosenCheckpoint checkpoint = await requests.ChooseAsync(at, ct);
        BackupHold hold = new(services.Ports.Random.NextGuid(), services.ClusterId, checkpoint.Entry);
        await requests.PinAsync(hold.Id, HoldKind.Backup, checkpoint, ct);
        return hold;
    });

    public Task RenewAsync(Guid hold, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
        await _metadata.RenewHoldAsync(hold, ct) ? true : throw new BrokerException(
            BrokerErrorCode.NoCheckpoint, "The hold has ended: it was not renewed for ten minutes, or the servers have dropped their checkpoints."));

    public Task ReleaseAsync(Guid hold, bool isBackedUp, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await requests.ReleaseAsync(hold, isBackedUp, ct);
        return true;
    });

    public async Task<int> ReadObjectAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        bool isCheckpoint = ObjectKey.IsValid(key) && key.StartsWith(SegmentKeys.CheckpointPrefix(services.ClusterId), StringComparison.Ordinal);
        try
        {
            return isCheckpoint || SegmentKeys.IsSegment(services.ClusterId, key) ? await services.Ports.Objects.ReadAsync(key, position, destination, ct) : 0;
        }
        catch (IOException e)
        {
            return e is ObjectNotFoundException ? 0 : throw new BrokerException(BrokerErrorCode.StorageFailed, e.Message, e);
        }
    }

    public Task<BranchResult> BranchAsync(BranchRequest request, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => branches.RunAsync(request, ct));

    public Task<IReadOnlyList<string>> ListBranchesAsync(TopicId topic, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => _metadata.ListBranchesAsync(topic, ct));

    public Task<RestoreNote?> TakeRestoreNoteAsync(CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
        (await _metadata.ReadRecoveryAsync(withChanges: false, ct)).Note is { } note && await _metadata.ClearRestoreNoteAsync(ct) ? note : null);
}
