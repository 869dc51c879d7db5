using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Mirroring.Mirrors;
using StreamHouse.Broker.Mirroring.Regions;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Linking;

/// <inheritdoc/>
internal sealed class MirrorAdmin(
    LinkServices services, TopicAdmin topics, MirrorFactory factory, PatternFollower patterns, MirrorRestarts restarts, MirrorViews views,
    RegionTopics regions, OverdueRecords overdue) : IMirrors
{
    private const int PatternsMax = 100;

    private readonly LinkBook _book = services.Book;

    private IEnumerable<StoredPattern> Patterns => _book.Rows.Patterns.Where(p => p.AgentGroup == services.AgentGroup);

    public Task<MirrorsInfo> DescribeAsync(string? topic, CancellationToken ct) => RunAsync(
        async () =>
        {
            TopicDescription? one = topic is null ? null : RequireTopic(topic);
            List<TopicDescription> merged = [.. (one is null ? services.Catalog.All : [one]).Where(t => t.Config.Merge != MergeKind.None)];
            return new MirrorsInfo(
                [.. services.Ports.Links.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => new MirrorLinkInfo(l.Key, l.Value.Address))],
                await views.DescribeAsync(one is null ? _book.Rows.Mirrors : merged.Count > 0 ? [] : [RequireMirror(one)], ct),
                [
                    .. Patterns.Where(_ => one is null).Select(p => new MirrorPatternInfo(p.Request.Link, p.Request.Pattern!, p.Problem))
                        .OrderBy(p => p.Link, StringComparer.Ordinal).ThenBy(p => p.Pattern, StringComparer.Ordinal),
                ],
                await regions.DescribeAsync(merged, ct));
        },
        ct);

    public Task<IReadOnlyList<MirrorInfo>> CreateAsync(MirrorRequest request, CancellationToken ct) => RunAsync<IReadOnlyList<MirrorInfo>>(
        async () =>
        {
            (request, IRemoteLog remote) = Check(request);
            List<TopicId> created =
                request.Topic is { } name ? [await CreateOneAsync(name, request, remote, ct)] : await AddPatternAsync(request, remote, ct);
            return await views.DescribeAsync([.. created.Select(_book.FindMirror).OfType<StoredMirror>()], ct);
        },
        ct);

    public Task CheckAsync(MirrorRequest request, CancellationToken ct) => RunAsync(
        async () =>
        {
            (request, IRemoteLog remote) = Check(request);
            if (request.Topic is { } name)
            {
                topics.CheckName(name, replaced: null);
                factory.Check(name, request, await MirrorSource.ReadAsync(remote, request.Source ?? name, ct), replaced: null);
            }
            else
            {
                await CheckPatternAsync(request, remote, ct);
            }
            return true;
        },
        ct);

    public Task<IReadOnlyList<MirrorRequest>> ListPatternsAsync(CancellationToken ct) =>
        RunAsync(() => Task.FromResult<IReadOnlyList<MirrorRequest>>([.. Patterns.Select(p => p.Request)]), ct);

    public Task<MirrorInfo> PauseAsync(string topic, CancellationToken ct) =>
        ChangeAsync(topic, mirror => RequireFollowing(topic, mirror) with { IsPaused = true }, ct);

    public Task<MirrorInfo> ResumeAsync(string topic, CancellationToken ct) =>
        ChangeAsync(topic, mirror => RequireUnpromoted(topic, mirror) with { IsPaused = false, Attempt = mirror.Attempt + 1 }, ct);

    public Task<MirrorInfo> LimitAsync(string topic, long bytesPerSecond, CancellationToken ct) =>
        ChangeAsync(topic, mirror => RequireUnpromoted(topic, mirror) with { BytesPerSecond = CheckRate(bytesPerSecond) }, ct);

    public async Task<MirrorInfo> PromoteAsync(string topic, Promotion promotion, CancellationToken ct)
    {
        if (promotion == Promotion.Planned && (await DescribeAsync(topic, ct)).Mirrors is [{ } status])
        {
            if (status.State is not (MirroringState.Promoting or MirroringState.Promoted))
            {
                services.RequireLink(status.Link);
            }
            if (Follower.IsStop(status.State))
            {
                throw Invalid($"'{topic}' has stopped, so only a forced promotion is possible. {status.Problem}");
            }
        }
        bool warns = promotion == Promotion.Forced;
        (string? warning, bool keepsUnread) = warns && services.Catalog.Find(topic) is { } found ? await overdue.JudgeAsync(found.Id, [], ct) : default;
        string? divergence = warns ? await FindDivergenceAsync(topic, ct) : null;
        return await ChangeAsync(topic, mirror => Promote(topic, Warn(mirror), promotion), ct);

        StoredMirror Warn(StoredMirror mirror) => !warns || mirror.Phase == MirrorPhase.Promoted ? mirror : mirror with
        {
            RecordWarnings = Warnings.Join([divergence, warning]),
            KeepsUnread = keepsUnread,
            GroupWarnings = Warnings.Join([.. Warnings.Split(mirror.GroupWarnings), mirror.SyncProblem]),
        };
    }

    public Task<MirrorRestartInfo> ResetAsync(string topic, Func<TopicDescription, Task> prepareBranch, CancellationToken ct) => RunAsync(
        async () =>
        {
            TopicDescription present = RequireTopic(topic);
            (string branch, string[] warnings) =
                await restarts.ResetAsync(present, RequireFollowing(topic, RequireMirror(present)), prepareBranch, ct);
            return new MirrorRestartInfo(await StatusAsync(topic, ct) with { Warnings = warnings }, branch, 0);
        },
        ct);

    public Task<MirrorRestartInfo> FailBackAsync(MirrorRequest request, Func<TopicDescription, Task> prepareBranch, CancellationToken ct) => RunAsync(
        async () =>
        {
            (request, _) = Check(request);
            string name = request.Topic ?? throw Invalid("A failback needs a topic, not a pattern.");
            TopicDescription topic = services.Catalog.Find(name) ?? throw new BrokerException(
                BrokerErrorCode.UnknownTopic, $"There is no topic '{name}'. A region that has lost it needs 'streamctl mirror create' instead.");
            (string? branch, long stray, string[] warnings) = _book.FindMirror(topic.Id) is not { Phase: not MirrorPhase.Promoted } mirror
                ? await restarts.FailBackAsync(topic, request, prepareBranch, ct)
                : mirror.Link == request.Link && mirror.Source == (request.Source ?? name) && mirror.Generation > 1 ? (null, 0, [])
                : throw Invalid($"'{name}' is a mirror already. A failback runs in the region that had the topic before a promotion.");
            Invariant.Check(stray == 0 || branch is not null, "A failback keeps stray records in a branch.", services.Loops.Latch);
            return new MirrorRestartInfo(await StatusAsync(name, ct) with { Warnings = warnings }, branch, stray);
        },
        ct);

    public Task<bool> DeleteAsync(string topic, CancellationToken ct) => RunAsync(
        async () =>
        {
            StoredMirror mirror = RequireMirror(RequireTopic(topic));
            await overdue.RequireReadAsync(mirror, ct);
            await PassedTopics.NoteEndAsync(services, mirror, ct);
            if (mirror.Phase != MirrorPhase.Promoted)
            {
                await topics.DeleteAsync(RequireFollowing(topic, mirror).Topic, ct);
            }
            else if (!await services.Metadata.ForgetMirrorAsync(mirror.Topic, ct))
            {
                throw Invalid($"The promotion of '{topic}' is not done yet. Retry in a moment.");
            }
            await _book.NoteChangeAsync(ct);
            return mirror.Phase != MirrorPhase.Promoted;
        },
        ct);

    public Task DeletePatternAsync(string link, string pattern, CancellationToken ct) => RunAsync(
        async () =>
        {
            List<StoredPattern> found = [.. Patterns.Where(p => Is(p, link, pattern))];
            foreach (StoredPattern stored in found)
            {
                await services.Metadata.DeletePatternAsync(stored.Id, ct);
            }
            await _book.NoteChangeAsync(ct);
            return found.Count > 0 ? true : throw new BrokerException(BrokerErrorCode.UnknownMirror, "The link has no such pattern.");
        },
        ct);

    public Task<IReadOnlyDictionary<string, string>> ReadFactsAsync(TopicDescription topic, bool isForLink, CancellationToken ct) =>
        StorageFaults.TranslateAsync(() => TopicFacts.ReadAsync(services, topic, isForLink, ct));

    public Task<IReadOnlyList<SourceAcl>?> ReadSourceAclsAsync(string link, CancellationToken ct) =>
        RunAsync(() => services.RequireLink(link).Remote.ReadAclsAsync(ct), ct);

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);

    private static bool Is(StoredPattern stored, string link, string pattern) =>
        stored.Request.Link.Equals(link, StringComparison.OrdinalIgnoreCase) && stored.Request.Pattern == pattern;

    private static long CheckRate(long bytesPerSecond) =>
        bytesPerSecond >= 0 ? bytesPerSecond : throw Invalid("The bytes per second must not be negative.");

    private static StoredMirror RequireUnpromoted(string topic, StoredMirror mirror) =>
        mirror.Phase != MirrorPhase.Promoted ? mirror : throw Invalid($"'{topic}' is promoted, so it copies nothing any more.");

    // Otherwise the source could stay sealed, and nothing would say so.
    private static StoredMirror RequireFollowing(string topic, StoredMirror mirror) => RequireUnpromoted(topic, mirror).Phase switch
    {
        MirrorPhase.Sealing => throw Invalid($"'{topic}' is being promoted. Cancel that first, with 'streamctl mirror promote {topic} --cancel'."),
        MirrorPhase.Unsealing => throw Invalid($"'{topic}' still has to remove the seal of its source. Retry when the source is reachable."),
        _ => mirror,
    };

    private StoredMirror Promote(string topic, StoredMirror mirror, Promotion promotion) => (promotion, mirror.Phase) switch
    {
        (Promotion.Cancel, MirrorPhase.Promoted) =>
            throw Invalid($"'{topic}' is promoted, which cannot be cancelled. Fail back in the other region."),
        (Promotion.Cancel, MirrorPhase.Sealing) =>
            mirror with { Phase = mirror.OwnsSeal || mirror.HasClaim ? MirrorPhase.Unsealing : MirrorPhase.Following, Waiting = null },
        (Promotion.Cancel, _) or (_, MirrorPhase.Promoted) or (Promotion.Planned, MirrorPhase.Sealing) => mirror,
        (Promotion.Planned, _) => mirror with { Phase = MirrorPhase.Sealing, IsPaused = false, Attempt = mirror.Attempt + 1, Waiting = null },
        (Promotion.Forced, _) =>
            mirror with { Phase = MirrorPhase.Promoted, IsForced = true, PromotedAt = services.Clock.GetUtcNow(), Waiting = null },
        _ => throw Invalid("A promotion is planned, forced or cancelled."),
    };

    // A promoted mirror compares only the ends of the logs, and its partitions report nothing more.
    private async Task<string?> FindDivergenceAsync(string topic, CancellationToken ct) => Warnings.Describe(
        "The source has other records below the promotion, which only a failback counts as stray. These partitions had diverged",
        [
            .. (await DescribeAsync(topic, ct)).Mirrors.SelectMany(mirror => mirror.Partitions)
                .Where(partition => partition.State == MirroringState.Diverged).Select(partition => $"{partition.Partition}"),
        ]);

    private (MirrorRequest, IRemoteLog) Check(MirrorRequest request)
    {
        (string link, IRemoteLog remote) = services.RequireLink(request.Link);
        bool namesTopic = request is { Topic: not null, Pattern: null };
        bool namesPattern = request is { Topic: null, Source: null, Pattern.Length: > 0 };
        if (!namesTopic && !namesPattern)
        {
            throw Invalid("A mirror needs either a topic or a pattern. The mirrors of a pattern keep their names.");
        }
        foreach (string name in ((string?[])[request.Source, request.Topic]).OfType<string>())
        {
            TopicName.ThrowIfInvalid(name);
        }
        _ = CheckRate(request.BytesPerSecond);
        _ = NamePattern.Compile(request.Groups ?? "");
        _ = NamePattern.Compile(request.Pattern ?? "");
        return (request with { Link = link }, remote);
    }

    private async Task<TopicId> CreateOneAsync(string name, MirrorRequest request, IRemoteLog remote, CancellationToken ct)
    {
        topics.CheckName(name, replaced: null);
        return await factory.CreateAsync(name, request, await MirrorSource.ReadAsync(remote, request.Source ?? name, ct), replaced: null, ct);
    }

    private async Task<(StoredPattern?, RemoteCluster)> CheckPatternAsync(MirrorRequest request, IRemoteLog remote, CancellationToken ct)
    {
        StoredPattern? present = Patterns.FirstOrDefault(p => Is(p, request.Link, request.Pattern!));
        if (present is null && Patterns.Count() >= PatternsMax)
        {
            throw Invalid($"A cluster has at most {PatternsMax} patterns. Join some with '|'.");
        }
        topics.CheckNew($"m{services.Ports.Random.NextGuid():N}", 1, request.Durability, TopicConfig.Default);
        return (present, await remote.DescribeAsync(topics: null, ct));
    }

    private async Task<List<TopicId>> AddPatternAsync(MirrorRequest request, IRemoteLog remote, CancellationToken ct)
    {
        // The same pattern again takes the new options, and brings deleted mirrors back.
        (StoredPattern? present, RemoteCluster cluster) = await CheckPatternAsync(request, remote, ct);
        Guid id = present?.Id ?? services.Ports.Random.NextGuid();
        StoredPattern pattern = new(id, services.AgentGroup, request, []) { Version = present?.Version ?? 0 };

        // The pattern is stored first, so that the servers go on if the caller does not wait.
        if (!await services.Metadata.TryChangePatternAsync(pattern, ct))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "The pattern has just changed. Retry.");
        }
        await _book.NoteChangeAsync(ct);
        return await patterns.FollowAsync(pattern with { Version = pattern.Version + 1 }, remote, cluster, ct);
    }

    private Task<MirrorInfo> ChangeAsync(string topic, Func<StoredMirror, StoredMirror> change, CancellationToken ct) => RunAsync(
        async () =>
        {
            await _book.ChangeMirrorAsync(RequireMirror(RequireTopic(topic)).Topic, change, ct);
            return await StatusAsync(topic, ct);
        },
        ct);

    private async Task<MirrorInfo> StatusAsync(string topic, CancellationToken ct) =>
        (await views.DescribeAsync([RequireMirror(RequireTopic(topic))], ct)).FirstOrDefault()
        ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"'{topic}' was deleted.");

    private TopicDescription RequireTopic(string name) =>
        services.Catalog.Find(name) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic '{Follower.Shorten(name)}'.");

    private StoredMirror RequireMirror(TopicDescription topic) => _book.FindMirror(topic.Id)
        ?? throw new BrokerException(BrokerErrorCode.UnknownMirror, topic.Config.Merge == MergeKind.None
            ? $"'{topic.Name}' is no mirror. 'streamctl mirror status' lists them."
            : $"'{topic.Name}' is no mirror, but an active-active topic. Its settings name the regions that it follows.");

    private Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken ct) => StorageFaults.TranslateAsync(async () =>
    {
        await _book.ReadAsync(ct);
        try
        {
            return await work();
        }
        catch (LinkException e)
        {
            throw new BrokerException(BrokerErrorCode.LinkFailed, e.Message, e);
        }
    });
}
