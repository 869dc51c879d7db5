using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the operator does with the topic's mirror. See docs/operate/lose-a-region.md.</summary>
internal sealed class MirrorSteps(Stage stage)
{
    private static readonly Func<TopicDescription, Task> Nothing = static _ => Task.CompletedTask;
    private static readonly TimeSpan Lasting = TimeSpan.FromSeconds(10);

    private TimeSpan? _advisedAt;

    /// <summary>Whether the other region is meant to follow the home.</summary>
    public bool Follows { get; private set; }

    /// <summary>Whether the other region still has the topic from before a promotion.</summary>
    public bool MayFailBack => stage.Era > 0 && !Follows;

    private Site Home => stage.Home;

    private Site Away => stage.Away;

    private MirrorRequest Request => new(Home.Name) { Topic = Stage.Topic, Durability = Away.Durability };

    /// <summary>Creates the mirror. Some runs get a group that reads only there.</summary>
    public async Task BeginAsync()
    {
        if (stage.Readers.TrueForAll(r => r.Region is null) && stage.Random.Chance(0.6))
        {
            stage.AddReader("report", Away, first: 0);
        }
        await CreateAsync();
        stage.StartApplications();
    }

    /// <summary>Pauses the mirror. The next look at it resumes it.</summary>
    public async Task PauseAsync()
    {
        stage.Story.Note($"pauses the mirror in {Away.Name}");
        await TryAsync(() => Away.OrderAsync(broker => broker.Mirrors.PauseAsync(Stage.Topic, default)));
    }

    /// <summary>Does what the mirror's state advises, until it says that it has everything. Then it must equal its source.</summary>
    public async Task CatchUpAsync()
    {
        await stage.Writer.StopAsync();
        List<Found> source = await stage.ReadAsync(Home);
        await Away.UntilAsync(async () =>
        {
            MirrorInfo status = await StatusAsync();
            if (!await TendAsync(status) || status.State != MirroringState.Copying || status.LagOffsets > 0)
            {
                return $"The mirror is {status.State}, and lags by {status.LagOffsets}. {status.Problem}";
            }
            List<Found> copy = await stage.ReadAsync(Away);
            stage.Ledger.FindMissing(Away.Name, copy);
            IEnumerable<Written> differing = source.Except(copy).Concat(copy.Except(source)).Select(found => found.Record);
            return differing.Where(r => !r.IsTrimmed && !stage.Ledger.IsReplaced(r, source.Select(f => f.Record))).ToList() is [var first, ..] all
                ? $"The mirror says that it has everything, but differs from its source in {all.Count} records, such as {first}."
                : null;
        });
        stage.RequireNoOpenSkip();
        stage.HasNewHistory = false;
        stage.StartApplications();
    }

    /// <summary>The producer goes on until the seal refuses it. A promotion that takes long is cancelled.</summary>
    public async Task PromoteAsync()
    {
        await stage.AwaitOffsetsAsync();
        await stage.StopReadersAsync(Home);
        long[] starts = stage.Workers is null ? [] : await Workers.ReadStartsAsync(Home);
        await TendAsync(await StatusAsync());
        stage.Story.Note($"asks for the promotion in {Away.Name}");
        MirrorInfo status = await AskAsync(Promotion.Planned);
        for (int looks = stage.Random.Chance(0.1) ? 1 : 24; looks > 0 && status.State == MirroringState.Promoting; looks--)
        {
            await stage.WaitAsync(0.25);
            status = await StatusAsync();
        }
        if (status.State != MirroringState.Promoted)
        {
            stage.Story.Note($"cancels the promotion. {status.Problem}");
            status = await AskAsync(Promotion.Cancel);

            // It is too late for a promotion that only uploads its last copies.
            while (status.Problem?.Contains("upload the last copies", StringComparison.Ordinal) == true)
            {
                await stage.WaitAsync(0.25);
                status = await StatusAsync();
            }
        }
        if (status.State == MirroringState.Promoted)
        {
            stage.Story.Note(Feature.Promote, $"has promoted the mirror in {Away.Name} without loss");
            await stage.Writer.StopAsync();
            stage.Workers?.ExcuseFrom(starts);
            Swap();
            await stage.AuditAsync("After a planned promotion");
        }
        else
        {
            await Home.UntilAsync(
                async () => (await Home.DescribeAsync(Stage.Topic)).Config.IsSealed ? "The cancelled promotion has left its seal." : null);
            stage.Workers?.ExcuseSeal();
        }
        stage.StartApplications();
    }

    /// <summary>The promotion names the offset at which each partition goes on. It does not know what a source with a new history has.</summary>
    public async Task ForceAsync()
    {
        if (stage.Random.Chance(0.6))
        {
            stage.Regions.Isolate(Home.Region);
            await stage.Writer.HurryAsync(stage.Random.Between(1, 4));
        }
        await stage.StopApplicationsAsync(Home);
        await stage.StopApplicationsAsync(Away);
        bool namesSchemas = (await StatusAsync()).Problem?.Contains("Schemas are missing", StringComparison.Ordinal) == true;
        MirrorInfo status = await AskAsync(Promotion.Forced);
        await Away.UntilAsync(
            async () => (status = await StatusAsync()).State == MirroringState.Promoted ? null : $"The promotion waits. {status.Problem}");
        stage.Story.Note(
            Feature.Force, $"has promoted the mirror in {Away.Name} by force, at {string.Join(' ', status.Partitions.Select(p => p.Offset))}");
        (bool isBlind, stage.OpenSkip) = (stage.HasNewHistory, null);
        stage.Ledger.OrderedFrom = isBlind ? stage.Ledger.Records.Count : stage.Ledger.OrderedFrom;
        stage.Workers?.ExcuseSince(TimeSpan.Zero);
        stage.Workers?.ExcuseDead();
        Swap();

        // Schemas that were not copied yet are a part of the loss. An id of another schema must have been reported.
        (await stage.ListMisreadAsync(await stage.ReadAsync(Home))).ForEach(m => m.Record.MayBeMisread |= m.Field is null || namesSchemas);
        List<Written> beyond =
        [
            .. stage.Ledger.Records.Where(r => r is { Outcome: not Outcome.Hidden, IsExcused: false, Place: var (partition, offset) }
                && offset >= (status.Partitions.ElementAtOrDefault(partition)?.Offset ?? 0)),
        ];

        // The source may have compacted a record away before the mirror got it, and the mirror may lack its successor.
        await stage.AuditAsync(
            "After a forced promotion", missing => missing.Where(r => isBlind || beyond.Contains(r) || stage.Ledger.IsReplaced(r, beyond)));
        await stage.FillOffsetsAsync(Home);
        stage.Regions.Reconnect();
        stage.StartApplications();
    }

    /// <summary>Makes the former home a mirror. The records that only it has must stay readable.</summary>
    public async Task FailBackAsync()
    {
        List<Found> former = await stage.ReadAsync(Away);
        try
        {
            MirrorRestartInfo result = await RestartAsync(() => Away.OrderAsync(b => b.Mirrors.FailBackAsync(Request, Nothing, default)));
            stage.Story.Note(Feature.FailBack, $"fails back in {Away.Name}, with {result.StrayOffsets} stray offsets");
            Follows = true;
            HashSet<Written> kept = [.. (await stage.ReadAsync(Home)).Select(found => found.Record)];
            IReadOnlyList<TopicDescription> topics = await Away.OrderAsync(broker => Task.FromResult(broker.Topics.List()));
            foreach (TopicDescription branch in topics.Where(topic => topic.Name.StartsWith($"{Stage.Topic}.diverged", StringComparison.Ordinal)))
            {
                kept.UnionWith((await stage.ReadAsync(Away, branch.Name)).Select(found => found.Record));
            }
            Written? lost = former.Select(found => found.Record)
                .FirstOrDefault(r => r.Place is not null && !r.IsTrimmed && !kept.Contains(r) && !stage.Ledger.IsReplaced(r, kept));
            Require(lost is null, $"After the failback, neither the promoted topic nor a branch has {lost}.");
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            stage.Story.Note($"cannot fail back, and deletes the topic in {Away.Name}: {e.Message}");
            await RecreateAsync();
        }
        stage.StartApplications();
    }

    /// <summary>Looks at a region whose folder was put back, and lets it follow the home again.</summary>
    public async Task ReturnAsync()
    {
        if (!Follows && stage.Era == 0)
        {
            return;
        }
        if (await Away.FindAsync(Stage.Topic) is null)
        {
            await CreateAsync();
            return;
        }
        await stage.FillOffsetsAsync(Away);
        MirrorsInfo overview = await Away.OrderAsync(broker => broker.Mirrors.DescribeAsync(null, default));
        (Follows, stage.HasNewHistory) = (overview.Mirrors is [{ State: not MirroringState.Promoted }], true);
    }

    private async Task CreateAsync()
    {
        await Away.OrderAsync(broker => broker.Topics.Find(Stage.Topic) is null ? broker.Mirrors.CreateAsync(Request, default) : Task.CompletedTask);
        stage.Story.Note(Feature.Mirror, $"creates the mirror in {Away.Name}");
        (Follows, stage.HasNewHistory, stage.OpenSkip) = (true, false, null);
        await stage.FillOffsetsAsync(Away);
    }

    private async Task RecreateAsync()
    {
        await stage.StopReadersAsync(Away);
        TopicId old = (await Away.DescribeAsync(Stage.Topic)).Id;
        await Away.OrderAsync(broker => broker.Topics.Find(old) is null ? Task.CompletedTask : broker.TopicAdmin.DeleteAsync(old, default));
        await CreateAsync();
    }

    private void Swap() =>
        (stage.Home, Follows, stage.HasNewHistory, stage.Era, stage.PromotedAt) = (Away, false, false, stage.Era + 1, stage.Kernel.Now);

    private async Task<MirrorInfo> StatusAsync() =>
        (await Away.OrderAsync(broker => broker.Mirrors.DescribeAsync(Stage.Topic, default))).Mirrors[0];

    private async Task<MirrorInfo> AskAsync(Promotion promotion)
    {
        await TryAsync(() => Away.OrderAsync(broker => broker.Mirrors.PromoteAsync(Stage.Topic, promotion, default)));
        return await StatusAsync();
    }

    private async Task TryAsync(Func<Task> order)
    {
        try
        {
            await order();
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            stage.Story.Note($"is refused: {e.Message}");
        }
    }

    // Returns whether the mirror has needed nothing.
    private async Task<bool> TendAsync(MirrorInfo status)
    {
        _advisedAt = status.Problem?.Contains("If that lasts, reset", StringComparison.Ordinal) == true ? _advisedAt ?? stage.Kernel.Now : null;
        if (status.State is not (MirroringState.Paused or MirroringState.Diverged or MirroringState.Behind)
            && !(stage.Kernel.Now - _advisedAt >= Lasting))
        {
            return true;
        }
        (_advisedAt, stage.OpenSkip) = (null, status.State == MirroringState.Paused ? stage.OpenSkip : null);
        stage.Story.Note($"finds the mirror in {Away.Name} {status.State}, and {(status.State == MirroringState.Paused ? "resumes" : "resets")} it");
        await TryAsync(() => status.State == MirroringState.Paused
            ? Away.OrderAsync(broker => broker.Mirrors.ResumeAsync(Stage.Topic, default))
            : RestartAsync(() => Away.OrderAsync(broker => broker.Mirrors.ResetAsync(Stage.Topic, Nothing, default))));
        return false;
    }

    // The operator stops the consumers only if the product asks for it.
    private async Task<MirrorRestartInfo> RestartAsync(Func<Task<MirrorRestartInfo>> restart)
    {
        try
        {
            return await restart();
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.GroupSubscribedToTopic)
        {
            stage.Story.Note($"stops the consumers in {Away.Name}");
            await stage.StopReadersAsync(Away);
            return await Away.AfterLastMemberAsync(restart);
        }
    }
}
