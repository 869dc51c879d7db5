using StreamHouse.Broker.Async;
using StreamHouse.Broker.Durabilities;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Topics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Recovery.Branches;

/// <summary>Copies one topic's rows from a checkpoint under a new id. Thread-safe.</summary>
internal sealed class BranchMaker(
    CheckpointServices services, CheckpointRequests requests, TopicAdmin topics, TopicCatalog catalog, IPartitions partitions, string? agentGroup)
{
    private const int NamedGroupsMax = 10;
    private static readonly TimeSpan TailWaitMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckpointWaitMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OutageMin = TimeSpan.FromSeconds(30);

    private readonly IMetadataStore _metadata = services.Metadata;
    private readonly BranchSources _sources = new(services, requests, agentGroup);

    // Each branch loads its rows into a database of its own.
    private readonly AsyncGate _places = new(2);

    private bool CannotUpload => services.Storage.Objects.AnyFault is { } fault
        && (fault.Error is ObjectStoreFullException || services.Clock.GetElapsedTime(fault.Since) >= OutageMin);

    public async Task<BranchResult> RunAsync(BranchRequest request, CancellationToken ct)
    {
        TopicName.ThrowIfInvalid(request.Source);
        TopicDescription? present = catalog.Find(request.Source);
        TopicDescription? replaced = request.Replaces ? present : null;
        topics.CheckName(request.Name, replaced);
        if (request is { Kind: BranchKind.Undelete, DeletedId: null } && replaced is { Config.IsCleanupPaused: true })
        {
            // A retry after a lost reply would swap the two topics again.
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"'{request.Name}' has paused cleanup, so it may have been brought back already. To replace it anyway, name the id of the deleted topic: "
                + "streamctl topic list --deleted shows it, and --id takes it.");
        }
        if (replaced is not null && await topics.IsMirror(replaced.Id, ct))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"'{request.Name}' is a mirror, and would stop following its source. Make a branch with another name, or promote it first.");
        }
        await RefuseReadersAsync(request, ct);
        (ChosenCheckpoint checkpoint, Guid? deleted) = await _sources.ChooseAsync(request, present, ct);
        TopicId id = new(services.Ports.Random.NextGuid());
        await _places.EnterAsync();
        try
        {
            await requests.PinAsync(id.Value, HoldKind.Branch, checkpoint, ct);
            return await checkpoint.Name.UseAsync(checkpoint.All, MakeAsync);
        }
        finally
        {
            _places.Leave();

            // Pruning then removes an unfinished branch. If this call fails, the hold expires.
            await _metadata.ReleaseHoldAsync(id.Value, isBackedUp: false, CancellationToken.None).EndsAsync(ct);
        }

        async Task<BranchResult> MakeAsync()
        {
            CheckpointIndex index = await services.Files.ReadIndexAsync(checkpoint.Name, ct);
            using ITopicRows rows = await _sources.LoadAsync(checkpoint, index, request.Source, deleted, ct);

            // The seal says which region takes writes now. The checkpoint's may be from before a failover. But a topic that a producer has
            // created in the place of a deleted one knows nothing about that.
            bool knowsSeal = replaced is not null && (replaced.Id == rows.Topic.Id || replaced.Config.IsSealed);
            TopicConfig config = knowsSeal ? SealClaims.Carry(replaced!.Config, rows.Topic.Config) : rows.Topic.Config;
            TopicDescription topic = rows.Topic with
            {
                Id = id,
                Name = request.Name,
                Config = config.With(TopicConfig.CleanupPausedName, "true"),
                CreatedAt = services.Clock.GetUtcNow(),
            };
            Invariant.Check(
                topic.Config.IsCleanupPaused && topic.Id != rows.Topic.Id,
                "A branch has an id of its own, and expires nothing at first.", services.Latch);
            Invariant.Check(deleted is null || rows.Topic.Id.Value == deleted, "An undelete copies the rows of the deleted topic.", services.Latch);
            int? factor = rows.Leases[0].Replicas is { HasDefaultFactor: false } replicas ? replicas.Wanted.Count : null;
            topics.PlanBranch(topic, replaced, factor);
            string[] groups = [.. rows.Groups.Where(group => request.CopiesGroup(Unqualified(group)))];
            BranchResult result = new(
                topic, checkpoint.Entry, rows.Leases.Sum(lease => lease.EndOffset - lease.LogStartOffset),
                (deleted is null ? present : replaced) is { } later ? await CountLaterAsync(later, rows, request.Replaces, ct) : 0,
                Array.ConvertAll(groups, Unqualified), index.Incomplete.GetValueOrDefault(rows.Topic.Id.Value, []));
            AgreedLoss.Check(request.LaterRecordsMax, result.LaterRecords);
            if (!request.IsDryRun)
            {
                await request.Prepare(topic);
                await CopyAsync(topic, rows, groups, ct);
                if (topic.Config.Merge != MergeKind.None)
                {
                    await AddRegionAsync(StoredRegion.First(id, checkpoint.Entry.TakenAt), rows.Topic.Id, ct);
                }
                await (replaced is null ? FinishAsync() : SaveAndDeleteAsync(replaced, FinishAsync));

                // A rebuild from the last checkpoint would undo this repair. The topic exists, so a failure here is not the caller's.
                using CancellationTokenSource limit = new(CheckpointWaitMax, services.Clock);
                if (request.Kind != BranchKind.Branch)
                {
                    await requests.CreateAsync(limit.Token).EndsAsync(limit.Token);
                }
            }
            return result;

            async Task FinishAsync()
            {
                await RefuseReadersAsync(request, ct);
                RequireSameSeal(replaced);
                if (request.LaterRecordsMax is not null && replaced is not null)
                {
                    AgreedLoss.Check(request.LaterRecordsMax, await CountLaterAsync(replaced, rows, isReplaced: true, ct));
                }

                // Under another name it is a copy, which may lack the offsets of some groups.
                TopicId? undeleted = deleted is not null && request.Name == request.Source ? rows.Topic.Id : null;
                await topics.FinishBranchAsync(topic, replaced, undeleted, factor, CancellationToken.None);
            }
        }
    }

    /// <summary>Uploads the tails of a topic before its deletion, so that an undelete has them. A failure does not stop the deletion.</summary>
    public Task SaveAndDeleteAsync(TopicDescription topic, Func<Task> delete) =>
        !services.Options.Enabled || DurabilityRules.Of(topic.Durability).WaitsForUpload || CannotUpload
            ? delete()
            : services.Tails.UploadLastAsync(topic, TailWaitMax, delete);

    private static string Unqualified(string group) => GroupName.HasPrefix(group) ? group[(group.IndexOf(GroupName.Separator, 1) + 1)..] : group;

    private void RequireSameSeal(TopicDescription? replaced)
    {
        if (replaced is not null && catalog.Find(replaced.Id) is { } present && present.Config.IsSealed != replaced.Config.IsSealed)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"'{replaced.Name}' has just been sealed or unsealed. Run the command again.");
        }
    }

    private async Task CopyAsync(TopicDescription topic, ITopicRows rows, string[] groups, CancellationToken ct)
    {
        await _metadata.BeginBranchAsync(topic, rows.Topic.Id, ct);
        foreach (byte[] page in rows.ReadPages(groups))
        {
            await _metadata.AddToBranchAsync(topic.Id, page, ct);
        }
    }

    // The copy must keep out the same regions as its original. Otherwise one that was removed could bring deleted keys back.
    private async Task AddRegionAsync(StoredRegion first, TopicId original, CancellationToken ct)
    {
        StoredRegion known = (await _metadata.ReadLinksAsync(ct)).Regions.FirstOrDefault(row => row.Topic == original) ?? first;
        await _metadata.TryChangeRegionAsync(first with { Peers = known.Peers, Removed = known.Removed, IsOutdated = known.IsOutdated }, ct);
    }

    // An upper bound. The branch aborts open transactions. If another topic had the name at that time, it may have none of the present records.
    private async Task<long> CountLaterAsync(TopicDescription present, ITopicRows rows, bool isReplaced, CancellationToken ct) =>
        (await partitions.ReadAsync(present.Id, ct)).Select(log => isReplaced ? log.RequireEnd(present.Name) : log).Sum(
            log => log.CountFrom(present.Id == rows.Topic.Id && rows.Leases.ElementAtOrDefault(log.Partition.Partition) is { } lease
                ? lease.FirstOpenOffset ?? lease.EndOffset
                : 0));

    // A running member would commit its position over the restored offset, and then skip new records.
    private async Task RefuseReadersAsync(BranchRequest request, CancellationToken ct)
    {
        if (!request.Replaces)
        {
            return;
        }
        string[] readers =
        [
            .. (await new AgentGroupStore(_metadata, agentGroup ?? "").ListMembersAsync(ct))
                .Where(group => StoredReaders.Reads(group, request.Name)).Select(group => group.Group.Group),
        ];
        if (readers.Length > 0)
        {
            string[] named = [.. readers.Where(request.ShowsGroup).Order(StringComparer.Ordinal).Take(NamedGroupsMax).Select(group => $"'{group}'")];
            string list = string.Join(", ", named.Length < readers.Length ? named.Append($"{readers.Length - named.Length} not named here") : named);
            throw new BrokerException(
                BrokerErrorCode.GroupSubscribedToTopic, $"Stop the consumers of '{request.Name}' first. These groups are active: {list}.");
        }
    }
}
