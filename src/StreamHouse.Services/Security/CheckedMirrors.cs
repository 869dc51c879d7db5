using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>
/// Uses mirrors for a caller. Each change is in the audit log, and needs Alter on the cluster, because a link reads with the server's login. See
/// <see cref="IMirrors"/>.
/// </summary>
internal sealed class CheckedMirrors(IBroker broker, Caller caller)
{
    private IMirrors Mirrors =>
        broker.Mirrors ?? throw new BrokerException(BrokerErrorCode.UnknownMirror, "This server has no links and no mirrors.");

    /// <summary>Leaves out the topics that the caller may not describe. A list of all topics has no partitions.</summary>
    public async Task<MirrorsInfo> DescribeAsync(string? topic, CancellationToken ct)
    {
        caller.Demand(RightTo.DescribeMirrors);
        if (topic is not null)
        {
            caller.Demand(RightTo.FilterByTopic, topic);
        }
        else if (broker.Mirrors is null)
        {
            return new MirrorsInfo([], [], [], []);
        }
        MirrorsInfo all = await Mirrors.DescribeAsync(topic, ct);
        if (topic is null)
        {
            all = all with { Mirrors = WithoutPartitions(all.Mirrors), Regions = [.. all.Regions.Select(r => r with { Partitions = [] })] };
        }
        return all with
        {
            Mirrors = [.. all.Mirrors.Where(mirror => caller.May(Right.DescribeTopic, mirror.Topic)).Select(WithoutNames)],
            Patterns = [.. all.Patterns.Select(WithoutNames)],
            Regions = [.. all.Regions.Where(region => caller.May(Right.DescribeTopic, region.Topic))],
        };
    }

    public Task<IReadOnlyList<MirrorInfo>> CreateAsync(MirrorRequest request, CancellationToken ct) =>
        ChangeAsync(AuditAction.CreateMirror, request.Topic ?? request.Pattern ?? "", Describe(request), async () =>
        {
            // Only the source knows the number of partitions, so the quota is checked first and charged afterwards.
            new CheckedBroker(broker, caller).Spend(0);
            IReadOnlyList<MirrorInfo> created = await Mirrors.CreateAsync(request, ct);
            caller.Charge(QuotaKind.Mutations, created.Sum(mirror => mirror.PartitionCount));
            return WithoutPartitions(created);
        });

    public Task CheckAsync(MirrorRequest request, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeMirrors);
        return Mirrors.CheckAsync(request, ct);
    }

    public Task<MirrorInfo> PauseAsync(string topic, CancellationToken ct) =>
        ChangeAsync(AuditAction.PauseMirror, topic, "", () => Mirrors.PauseAsync(topic, ct));

    public Task<MirrorInfo> ResumeAsync(string topic, CancellationToken ct) =>
        ChangeAsync(AuditAction.ResumeMirror, topic, "", () => Mirrors.ResumeAsync(topic, ct));

    public Task<MirrorInfo> LimitAsync(string topic, long bytesPerSecond, CancellationToken ct) =>
        ChangeAsync(AuditAction.LimitMirror, topic, $"bytesPerSecond={bytesPerSecond}", () => Mirrors.LimitAsync(topic, bytesPerSecond, ct));

    public Task<MirrorInfo> PromoteAsync(string topic, Promotion promotion, CancellationToken ct) => ChangeAsync(
        AuditAction.PromoteMirror, topic, promotion.ToString().ToLowerInvariant(),
        () => Enum.IsDefined(promotion)
            ? Mirrors.PromoteAsync(topic, promotion, ct)
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, "This server does not know that mode of a promotion."));

    public Task<MirrorRestartInfo> ResetAsync(string topic, CancellationToken ct) =>
        ChangeAsync(AuditAction.ResetMirror, topic, "", () => Mirrors.ResetAsync(topic, branch => PrepareAsync(topic, branch, ct), ct));

    public Task<MirrorRestartInfo> FailBackAsync(string topic, MirrorRequest request, CancellationToken ct) => ChangeAsync(
        AuditAction.FailBackMirror, topic, Describe(request),
        () => Mirrors.FailBackAsync(request with { Topic = topic }, branch => PrepareAsync(topic, branch, ct), ct));

    public Task<bool> DeleteAsync(string topic, CancellationToken ct) =>
        ChangeAsync(AuditAction.DeleteMirror, topic, "", () => Mirrors.DeleteAsync(topic, ct));

    public Task DeletePatternAsync(string link, string pattern, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeMirrors);
        return caller.AuditAsync(
            caller.Describe(AuditAction.DeleteMirrorPattern, pattern, $"link={link}"), () => Mirrors.DeletePatternAsync(link, pattern, ct));
    }

    private static IReadOnlyList<MirrorInfo> WithoutPartitions(IEnumerable<MirrorInfo> mirrors) =>
        [.. mirrors.Select(mirror => mirror with { Partitions = [] })];

    // The flags come first, because the audit log cuts long details.
    private static string Describe(MirrorRequest request) => string.Join(", ", new[]
    {
        request.CopiesAcls ? "acls=true" : null,
        request.Pattern is null ? null : "pattern=true",
        request.BytesPerSecond == 0 ? null : $"bytesPerSecond={request.BytesPerSecond}",
        $"link={request.Link}",
        request.Source is null ? null : $"source={request.Source}",
        request.Groups is null ? null : $"groups={request.Groups}",
    }.OfType<string>());

    private Task<T> ChangeAsync<T>(AuditAction action, string topic, string details, Func<Task<T>> work)
    {
        caller.Demand(RightTo.ChangeMirrors);
        if (AuditTopic.Is(topic))
        {
            // A failback would seal the audit topic, and a mirror would fill it with foreign events.
            caller.Demand(RightTo.DeleteTopic, topic);
        }
        return caller.AuditAsync(caller.Describe(action, topic, details), async () =>
        {
            await broker.ReadTopicsAsync();
            return await work();
        });
    }

    private Task PrepareAsync(string original, TopicDescription branch, CancellationToken ct)
    {
        new CheckedBroker(broker, caller).Spend(branch.Partitions);
        return new CheckedRules(caller).InheritRecordRulesAsync(original, branch.Name, RightTo.ChangeMirrors, isDryRun: false, ct);
    }

    private MirrorInfo WithoutNames(MirrorInfo mirror) => mirror.Warnings.Count == 0 || caller.IsSuper || caller.May(RightTo.ChangeMirrors)
        ? mirror
        : mirror with { Warnings = ["The mirror has warnings. A user who may alter the cluster sees them."] };

    // A pattern's problem can name any topic of the source.
    private MirrorPatternInfo WithoutNames(MirrorPatternInfo pattern) =>
        pattern.Problem is null || caller.IsSuper || caller.May(RightTo.ChangeMirrors)
        ? pattern
        : pattern with { Problem = "Some mirrors were not created. A user who may alter the cluster sees why." };
}

internal readonly partial record struct AuditAction
{
    public static AuditAction CreateMirror => Named();
    public static AuditAction PauseMirror => Named();
    public static AuditAction ResumeMirror => Named();
    public static AuditAction LimitMirror => Named();
    public static AuditAction PromoteMirror => Named();
    public static AuditAction ResetMirror => Named();
    public static AuditAction FailBackMirror => Named();
    public static AuditAction DeleteMirror => Named();
    public static AuditAction DeleteMirrorPattern => Named();
}
