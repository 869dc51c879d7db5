using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios;
using GroupOffset = StreamHouse.Contracts.Groups.GroupOffset;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the operator does to the home's topic. See docs/operate/recovery.md and docs/operate/splits.md.</summary>
internal sealed class TopicSteps(Stage stage)
{
    private (CheckpointInfo Entry, int Era, TimeSpan AskedAt)? _checkpoint;
    private int _schemas;

    /// <summary>Whether the home has made a checkpoint since its promotion.</summary>
    public bool MayRestore => _checkpoint?.Era == stage.Era;

    private Site Home => stage.Home;

    /// <summary>Creates the topic and its groups. A local group stays in this region after a promotion.</summary>
    public async Task CreateAsync(bool hasLocalGroup)
    {
        await Home.OrderAsync(broker => broker.Topics.Find(Stage.Topic) is not null ? Task.CompletedTask
            : broker.TopicAdmin.CreateAsync(Stage.Topic, 1, Home.Durability, EngineOptions.Topic, default));
        stage.AddReader("billing", region: null, first: 0);
        if (hasLocalGroup)
        {
            stage.AddReader("report", Home, first: 0);
        }
        await stage.FillOffsetsAsync(Home);
    }

    public async Task MakeCheckpointAsync()
    {
        TimeSpan askedAt = stage.Kernel.Now;
        _checkpoint = (await Home.OrderAsync(broker => broker.Recovery!.CreateCheckpointAsync(default)), stage.Era, askedAt);
        stage.Story.Note($"makes a checkpoint in {Home.Name}");
    }

    /// <summary>The dry run announces how many records are lost at most.</summary>
    public async Task RestoreAsync()
    {
        await stage.StopApplicationsAsync(Home);
        CheckpointInfo wanted = _checkpoint!.Value.Entry;
        BranchRequest request = new(BranchKind.Restore, Stage.Topic, Stage.Topic) { At = wanted.TakenAt };
        try
        {
            long later = (await OrderAsync(request with { IsDryRun = true })).LaterRecords;

            // A folder that was put back lacks the wanted checkpoint, so the restore may use an older one.
            CheckpointInfo used = (await OrderAsync(request)).Checkpoint;
            TimeSpan began = Home.World.Database.CheckpointStarts.GetValueOrDefault(used.Name, _checkpoint.Value.AskedAt);

            // A mirror's checkpoint has only the start offsets that were copied by then, and those can be of any age.
            stage.Workers?.ExcuseSince(began < stage.PromotedAt ? TimeSpan.Zero : began);
            if (began < stage.PromotedAt)
            {
                stage.Workers?.ExcuseDead();
            }
            stage.Story.Note(Feature.Restore, $"restores the topic in {Home.Name}, and hears that {later} records may be lost");
            await ContinueAsync("After the restore", missing => missing.Count <= later ? missing : []);
            await stage.FillOffsetsAsync(Home);
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.NoCheckpoint or BrokerErrorCode.InvalidRequest)
        {
            // A growth or an old folder takes the checkpoint away. If a clock was wrong, its time may then lie in the future.
            Require(
                e.Code == BrokerErrorCode.NoCheckpoint || (e.Message.Contains("in the future", StringComparison.Ordinal)
                    && (await Home.OrderAsync(broker => broker.Recovery!.DescribeAsync(default))).Checkpoints.All(c => c.Name != wanted.Name)),
                $"The restore is refused: {e.Message}");
            stage.Story.Note($"cannot restore: {e.Message}");
        }
        stage.StartApplications();

        Task<BranchResult> OrderAsync(BranchRequest order) =>
            Home.AfterLastMemberAsync(() => Home.OrderAsync(broker => broker.Recovery!.BranchAsync(order, default)));
    }

    public async Task UndeleteAsync()
    {
        await stage.AwaitOffsetsAsync();
        await stage.StopApplicationsAsync(Home);

        // The deletion loses the tail if its last upload is slow. The guide advises a checkpoint before a risky step.
        await Home.OrderAsync(broker => broker.Recovery!.CreateCheckpointAsync(default));
        TopicId deleted = (await Home.DescribeAsync(Stage.Topic)).Id;
        await Home.OrderAsync(broker => broker.Topics.Find(deleted) is null ? Task.CompletedTask : broker.TopicAdmin.DeleteAsync(deleted, default));
        await (stage.Workers is null ? Task.CompletedTask : Workers.RequireNoRowsAsync(Home));
        await stage.WaitAsync(stage.Random.NextDouble());
        BranchRequest request = new(BranchKind.Undelete, Stage.Topic, Stage.Topic);
        await Home.OrderAsync(
            broker => broker.Topics.Find(Stage.Topic) is null ? broker.Recovery!.BranchAsync(request, default) : Task.CompletedTask);
        stage.Story.Note(Feature.Undelete, $"deletes and undeletes the topic in {Home.Name}");
        await ContinueAsync("After the undelete", wasAnnounced: null);
        stage.StartApplications();
    }

    /// <summary>Deletes what the groups in the home have read.</summary>
    public async Task TrimAsync()
    {
        TopicDescription topic = await Home.DescribeAsync(Stage.Topic);
        TopicPartition partition = new(topic.Id, stage.Random.Next(topic.Partitions));
        long before = long.MaxValue;
        foreach (string group in stage.ReadersIn(Home).Select(reader => reader.Group))
        {
            IReadOnlyList<GroupOffset> offsets = await Home.AskAsync(broker => broker.Groups.FetchOffsetsAsync(group, [partition], default), group);
            before = Math.Min(before, offsets is [{ } found] ? found.Offset : 0);
        }
        if (before > 0)
        {
            stage.Ledger.NoteTrim(partition.Partition, before);
            await Home.AskAsync(broker => broker.Partitions.DeleteRecordsAsync(partition, before, default), $"{partition.Partition}");
            stage.Story.Note(Feature.Trim, $"trims partition {partition.Partition} in {Home.Name} before {before}");
        }
    }

    /// <summary>Begins a split. The next steps may meet it while it runs.</summary>
    public async Task SplitAsync()
    {
        TopicDescription topic = await Home.DescribeAsync(Stage.Topic);
        try
        {
            await Home.OrderAsync(broker => SimRemoteLog.Require(broker, Stage.Topic).Partitions > topic.Partitions ? Task.CompletedTask
                : broker.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, default));
            stage.Story.Note(Feature.Split, $"splits the topic in {Home.Name} into {2 * topic.Partitions}");
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidPartitions)
        {
            stage.Story.Note($"cannot split: {e.Message}");
        }
    }

    /// <summary>Switches compaction on. Retention and trims still apply.</summary>
    public async Task CompactAsync()
    {
        TopicId topic = (await Home.DescribeAsync(Stage.Topic)).Id;
        TopicConfigChange[] changes =
            [new("cleanup.policy", TopicConfigOperation.Set, "compact,delete"), new("min.cleanable.dirty.ratio", TopicConfigOperation.Set, "0.1")];
        try
        {
            stage.Ledger.MayCompact = true;
            await Home.OrderAsync(broker => broker.TopicAdmin.ChangeConfigAsync(topic, changes, default));
            stage.Story.Note($"switches compaction on in {Home.Name}");
        }
        catch (BrokerException e) when (e.Message.Contains("from before its split", StringComparison.Ordinal))
        {
            stage.Ledger.MayCompact = false;
            stage.Story.Note($"cannot compact: {e.Message}");
        }
    }

    /// <summary>Starts a group that has no offsets. It must get all records after its start.</summary>
    public async Task AddLateGroupAsync()
    {
        GroupReader reader = stage.AddReader("late", region: null, first: null);
        reader.Start(Home);
        await Home.UntilAsync(() => Task.FromResult(reader.First is null ? "The new group gets no partition." : null));
        stage.Story.Note(Feature.LateGroup, $"has started a new group in {Home.Name}, before record {reader.First}");
        await stage.Writer.HurryAsync(stage.Random.Next(5));
    }

    /// <summary>Registers a new schema. In the home, the producer uses it from now on.</summary>
    public async Task RegisterSchemaAsync(Site site)
    {
        string field = $"field{++_schemas}";
        int id = await site.AskAsync(broker => SimRegistry.Of(broker).RegisterAsync(field));
        stage.Story.Note(Feature.Schemas, $"registers a schema with {field} in {site.Name}, which gets the id {id}");
        stage.Writer.Field = site == Home ? field : stage.Writer.Field;
    }

    // The paused cleanup must protect the records from a retention that they have passed.
    private async Task ContinueAsync(string when, Func<List<Written>, IEnumerable<Written>>? wasAnnounced)
    {
        stage.HasNewHistory = true;
        await stage.AuditAsync(when, wasAnnounced);
        TopicDescription topic = await Home.DescribeAsync(Stage.Topic);
        if (topic.Config.IsSealed)
        {
            stage.Story.Note("removes the seal that the checkpoint has kept from a cancelled promotion");
            await Home.OrderAsync(
                broker => broker.TopicAdmin.ChangeConfigAsync(topic.Id, [new(TopicConfig.SealedName, TopicConfigOperation.Set, "false")], default));
        }
        if (topic.Config.IsCleanupPaused && stage.Random.Chance(0.6))
        {
            stage.Story.Note("lowers the retention while the cleanup is paused");
            await Home.OrderAsync(
                broker => broker.TopicAdmin.ChangeConfigAsync(topic.Id, [new("retention.ms", TopicConfigOperation.Set, "1000")], default));
        }
    }
}
