using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.PlainText;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>Uses checkpoints for a caller. Each method demands the right, and each change is in the audit log. See <see cref="IRecovery"/>.</summary>
internal sealed class CheckedRecovery(IBroker broker, Caller caller)
{
    private IRecovery Recovery => broker.Recovery ?? throw new BrokerException(BrokerErrorCode.NoCheckpoint, "This server has no checkpoints.");

    private IRecovery ForBackup
    {
        get
        {
            caller.DemandSuper("A backup needs one, because it has all records, without ACLs and masks.");
            return Recovery;
        }
    }

    public Task<RecoveryStatus> DescribeAsync(CancellationToken ct)
    {
        caller.Demand(RightTo.ListCheckpoints);
        return Recovery.DescribeAsync(ct);
    }

    /// <summary>Returns null after a dry run.</summary>
    public async Task<CheckpointInfo?> CreateCheckpointAsync(bool isDryRun, CancellationToken ct)
    {
        caller.Demand(RightTo.CreateCheckpoint);
        return !isDryRun ? await caller.AuditAsync(caller.Describe(AuditAction.CreateCheckpoint, Acl.ClusterName), () => Recovery.CreateCheckpointAsync(ct))
            : (await Recovery.DescribeAsync(ct)).Problem is { } problem ? throw new BrokerException(BrokerErrorCode.NoCheckpoint, problem)
            : null;
    }

    public async Task<(List<DeletedTopicEntry> Topics, TimeSpan Window)> ListDeletedAsync(CancellationToken ct) =>
        broker.Recovery is { } recovery && await recovery.DescribeAsync(ct) is var status
            ? ([.. status.DeletedTopics.Where(topic => caller.May(Right.DescribeTopic, topic.Name))], status.Window)
            : ([], TimeSpan.Zero);

    public async Task<List<string>> ListBranchesAsync(TopicDescription topic, CancellationToken ct) =>
        broker.Recovery is { } recovery ? [.. (await recovery.ListBranchesAsync(topic.Id, ct)).Where(name => caller.May(Right.DescribeTopic, name))] : [];

    /// <param name="withGroups">Whether a plain branch gets offsets. Under another name, it gets only those of groups that the caller may use.</param>
    public async Task<BranchResult> BranchAsync(BranchRequest request, bool withGroups, CancellationToken ct)
    {
        caller.Demand(RightTo.BranchTopic, request.Source);
        caller.Demand(RightTo.CreateTopic, request.Name);
        if (request.Replaces)
        {
            caller.Demand(RightTo.DeleteTopic, request.Source);
        }
        if (FindMistake(request) is { } mistake)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, mistake);
        }
        await broker.ReadTopicsAsync();
        bool keepsName = request.Name == request.Source;
        request = request with
        {
            CopiesGroup = group => keepsName || ((withGroups || request.Kind == BranchKind.Undelete) && caller.May(Right.UseGroup, group)),
            ShowsGroup = group => caller.May(Right.ListGroup, group),
            Prepare = topic =>
            {
                new CheckedBroker(broker, caller).Spend(topic.Partitions);
                return InheritAsync();
            },
        };
        BranchResult result = await (request.IsDryRun ? RunAsync() : caller.AuditAsync(Describe(request), RunAsync));
        await (request.IsDryRun ? InheritAsync() : Task.CompletedTask);
        return result with { Groups = [.. result.Groups.Where(request.ShowsGroup)] };

        Task<BranchResult> RunAsync() => Recovery.BranchAsync(request, ct);

        Task InheritAsync() => keepsName ? Task.CompletedTask
            : new CheckedRules(caller).InheritRecordRulesAsync(request.Source, request.Name, RightTo.CreateTopic, request.IsDryRun, ct);
    }

    public Task<BackupHold> BeginBackupAsync(DateTimeOffset? at, string target, CancellationToken ct)
    {
        IRecovery recovery = ForBackup;
        return caller.AuditAsync(caller.Describe(AuditAction.BeginBackup, Acl.ClusterName, $"to {target}{At(at)}"), () => recovery.HoldAsync(at, ct));
    }

    public Task RenewBackupAsync(string hold, CancellationToken ct) => ForBackup.RenewAsync(ParseId(hold), ct);

    public Task EndBackupAsync(string hold, bool isComplete, CancellationToken ct)
    {
        IRecovery recovery = ForBackup;
        return caller.AuditAsync(
            caller.Describe(AuditAction.EndBackup, Acl.ClusterName, isComplete ? "complete" : "not stored"),
            () => recovery.ReleaseAsync(ParseId(hold), isComplete, ct));
    }

    /// <param name="rent">Returns memory of a length. It is not called for a request that is refused.</param>
    public async Task<ReadOnlyMemory<byte>> ReadObjectAsync(
        string key, long position, int bytesMax, Func<int, Memory<byte>> rent, CancellationToken ct)
    {
        IRecovery recovery = ForBackup;
        Memory<byte> part = position >= 0 && bytesMax > 0
            ? rent(Math.Min(bytesMax, 2 << 20))
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, "The position must not be negative, and the size must be positive.");
        return part[..await recovery.ReadObjectAsync(key, position, part, ct)];
    }

    public static Guid ParseId(string text) => Guid.TryParse(text, out Guid id)
        ? id
        : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{AuditEvent.Shorten(text, 50)}' is not a UUID.");

    private static string? FindMistake(BranchRequest request) => request switch
    {
        { Kind: BranchKind.Branch } when request.Name == request.Source => "A branch needs a name of its own. To replace the topic, restore it.",
        { Kind: BranchKind.Restore } when request.Name != request.Source => "A restore keeps the name. For another one, make a branch.",
        { Kind: BranchKind.Restore, At: null } => "A restore needs the time 'at'.",
        { Replaces: true } when request.Name != request.Source => "Choose another name, or replace the present topic, but not both.",
        { Kind: BranchKind.Undelete, At: not null } => "An undelete takes no time. For an earlier state, restore the topic.",
        { Kind: not BranchKind.Undelete, DeletedId: not null } => "Only an undelete takes the id of a deleted topic.",
        _ => Enum.IsDefined(request.Kind) ? null : "This server does not know that purpose of a branch.",
    };

    private static string At(DateTimeOffset? time) => time is { } at ? $" at {Times.Format(at.ToUnixTimeMilliseconds())}" : "";

    private AuditEvent Describe(BranchRequest request) => caller.Describe(
        request.Kind switch { BranchKind.Restore => AuditAction.RestoreTopic, BranchKind.Undelete => AuditAction.UndeleteTopic, _ => AuditAction.BranchTopic },
        request.Name, $"from {request.Source}{At(request.At)}{(request.Replaces ? ", in place of the present topic" : "")}");
}

internal readonly partial record struct AuditAction
{
    public static AuditAction CreateCheckpoint => Named();
    public static AuditAction BeginBackup => Named();
    public static AuditAction EndBackup => Named();
    public static AuditAction BranchTopic => Named();
    public static AuditAction RestoreTopic => Named();
    public static AuditAction UndeleteTopic => Named();
}
