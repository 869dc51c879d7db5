using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.World.Metadata;

/// <content>Holds and branches.</content>
internal sealed partial class SimMetadataStore
{
    private readonly Dictionary<Guid, TimeSpan> _checkpointStarts = [];

    public Task<RecoveryState> ReadRecoveryAsync(bool withChanges, CancellationToken ct) =>
        CallAsync(nameof(ReadRecoveryAsync), s => s.ReadRecoveryAsync(withChanges, ct), ct);

    public Task<long> RequestCheckpointAsync(CancellationToken ct) =>
        CallAsync(nameof(RequestCheckpointAsync), s => s.RequestCheckpointAsync(ct), ct);

    public Task<long> BeginCheckpointAsync(Guid hold, CancellationToken ct)
    {
        _checkpointStarts[hold] = process.Kernel.Now;
        return CallAsync(nameof(BeginCheckpointAsync), s => s.BeginCheckpointAsync(hold, ct), ct);
    }

    public Task<bool> CompleteCheckpointAsync(Guid hold, CheckpointEntry checkpoint, ChangeMarks marks, long version, CancellationToken ct)
    {
        database.CheckpointStarts[checkpoint.Name] = _checkpointStarts[hold];
        return CallAsync(nameof(CompleteCheckpointAsync), s => s.CompleteCheckpointAsync(hold, checkpoint, marks, version, ct), ct);
    }

    public Task FailCheckpointAsync(Guid hold, string reason, CancellationToken ct) =>
        CallAsync(nameof(FailCheckpointAsync), s => s.FailCheckpointAsync(hold, reason, ct), ct);

    public Task<bool> PinCheckpointAsync(Guid hold, HoldKind kind, long number, CancellationToken ct) =>
        CallAsync(nameof(PinCheckpointAsync), s => s.PinCheckpointAsync(hold, kind, number, ct), ct);

    public Task<bool> RenewHoldAsync(Guid hold, CancellationToken ct) =>
        CallAsync(nameof(RenewHoldAsync), s => s.RenewHoldAsync(hold, ct), ct);

    public Task ReleaseHoldAsync(Guid hold, bool isBackedUp, CancellationToken ct) =>
        CallAsync(nameof(ReleaseHoldAsync), s => s.ReleaseHoldAsync(hold, isBackedUp, ct), ct);

    public Task RetireCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct) =>
        CallAsync(nameof(RetireCheckpointsAsync), s => s.RetireCheckpointsAsync(numbers, ct), ct);

    public Task StopCheckpointsAsync(CheckpointMode mode, string reason, CancellationToken ct) =>
        CallAsync(nameof(StopCheckpointsAsync), s => s.StopCheckpointsAsync(mode, reason, ct), ct);

    public Task ForgetCheckpointsAsync(IReadOnlyList<long> numbers, CancellationToken ct) =>
        CallAsync(nameof(ForgetCheckpointsAsync), s => s.ForgetCheckpointsAsync(numbers, ct), ct);

    public Task<bool> ClearRestoreNoteAsync(CancellationToken ct) =>
        CallAsync(nameof(ClearRestoreNoteAsync), s => s.ClearRestoreNoteAsync(ct), ct);

    public Task BeginBranchAsync(TopicDescription topic, TopicId source, CancellationToken ct) =>
        CallAsync(nameof(BeginBranchAsync), s => s.BeginBranchAsync(topic, source, ct), ct);

    public Task AddToBranchAsync(TopicId topic, byte[] page, CancellationToken ct) =>
        CallAsync(nameof(AddToBranchAsync), s => s.AddToBranchAsync(topic, page, ct), ct);

    public Task FinishBranchAsync(TopicDescription topic, TopicId? replaced, IReadOnlyList<ReplicaSet>? replicas, CancellationToken ct) =>
        CallAsync(nameof(FinishBranchAsync), s => s.FinishBranchAsync(topic, replaced, replicas, ct), ct);

    public Task<IReadOnlyList<string>> ListBranchesAsync(TopicId topic, CancellationToken ct) =>
        CallAsync(nameof(ListBranchesAsync), s => s.ListBranchesAsync(topic, ct), ct);

    public Task<IReadOnlyList<KeptTopic>> ListKeptTopicsAsync(string? agentGroup, string? name, CancellationToken ct) =>
        CallAsync(nameof(ListKeptTopicsAsync), s => s.ListKeptTopicsAsync(agentGroup, name, ct), ct);
}
