namespace StreamHouse.IntegrationTests.Recovery;

public sealed class RebuildTests
{
    [Fact]
    [Quick]
    public async Task Rebuild_finds_later_records_partitions_and_topics_and_the_tail_in_the_node_log()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync("topic create grown -p 1 --durability object");
        await rig.TimeOfAsync();
        string[] kept = rig.ListCheckpointFiles();
        await rig.RunAsync("topic alter grown -p 3");
        await rig.RunAsync("produce grown added --partition 2");
        await rig.RunAsync("topic create late -p 1 --durability object");
        await rig.RunAsync("produce late one two");
        await rig.RunAsync($"cluster drill --data-dir {rig.PathOf("a")}", 0, "can be rebuilt", "1 local or quorum topic");
        await rig.Servers.WriteAsync("a");
        await rig.LoseDatabaseAsync(kept);
        (await Should.ThrowAsync<Exception>(rig.StartSingleAsync("a"))).Message.ShouldContain("streamctl cluster rebuild");

        string name = (await rig.RunAsync($"cluster rebuild --data-dir {rig.PathOf("a")} -o json"))
            .Json.GetProperty("recoveredTopics")[0].GetProperty("name").GetString()!;

        await rig.StartSingleAsync("a", "Audit:Enabled=true");
        await rig.Servers.ShouldServeAsync("a");
        (await rig.ReadAsync("grown")).ShouldBe(["added"]);
        await rig.RunAsync($"topic branch {name} late");
        (await rig.ReadAsync("late")).ShouldBe(["one", "two"]);
        (await File.ReadAllTextAsync(rig.PathOf("a", "audit.jsonl"))).ShouldContain("rebuild_cluster");
    }

    [Fact]
    public async Task Rebuild_pauses_the_cleanup_because_it_can_lack_a_raised_retention()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync("topic alter orders -c retention.ms=1h");
        await rig.TimeOfAsync();
        string[] kept = rig.ListCheckpointFiles();
        await rig.RunAsync("topic alter orders -c retention.ms=30d");
        await rig.LoseDatabaseAsync(kept);

        await rig.RunAsync($"cluster rebuild --data-dir {rig.PathOf("a")}", 0, "streamctl topic resume --all");

        await rig.StartSingleAsync("a");
        await rig.RunAsync("topic resume --all --dry-run", 0, "Would resume retention and compaction of orders.");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Quick]
    public async Task A_deleted_topic_returns_by_an_undelete_just_before_the_loss_or_by_an_earlier_time(bool undeletes)
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        string before = await rig.TimeOfAsync();
        await rig.Servers.WriteAsync("a");
        await rig.RunAsync("topic delete orders");
        await rig.RunAsync(undeletes ? "topic undelete orders" : "checkpoint create");
        await rig.LoseDatabaseAsync(rig.ListCheckpointFiles());

        await rig.RunAsync($"cluster rebuild --data-dir {rig.PathOf("a")}{(undeletes ? "" : $" --at {before}")}");

        await rig.StartSingleAsync("a");
        await rig.Servers.ShouldServeAsync("a");
    }

    [Fact]
    public async Task A_dry_run_names_the_records_that_only_the_node_log_has_of_an_unknown_topic()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.TimeOfAsync();
        (string[] kept, string[] objects) = (rig.ListCheckpointFiles(), RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg"));
        await rig.RunAsync("topic create late -p 1");
        await rig.RunAsync("produce late one");
        await rig.LoseDatabaseAsync(kept);
        Array.ForEach([.. RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg").Except(objects)], File.Delete);

        await rig.RunAsync($"cluster rebuild --data-dir {rig.PathOf("a")} --dry-run", 5, "The node log: acknowledged records");
    }

    [Fact]
    public async Task A_dry_run_and_the_drill_name_the_missing_first_records_of_an_unknown_topic()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        await rig.TimeOfAsync();
        (string[] kept, string[] objects) = (rig.ListCheckpointFiles(), RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg"));
        await rig.RunAsync("topic create late -p 1");
        await rig.RunAsync("produce late one");
        string first = RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg").Except(objects).Single();
        await rig.RunAsync("produce late two");
        await rig.LoseDatabaseAsync(kept);
        File.Delete(first);

        foreach (string command in new[] { "rebuild", "rebuild --dry-run", "drill" })
        {
            await rig.RunAsync($"cluster {command} --data-dir {rig.PathOf("a")}", 5, "late/0: no object has its records below offset 1");
        }
    }

    [Fact]
    public async Task Gap_stops_the_rebuild_until_the_loss_is_accepted_and_an_older_checkpoint_replaces_a_damaged_one()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        string older = await rig.TimeOfAsync();
        await rig.TimeOfAsync();
        string[] kept = rig.ListCheckpointFiles();
        await rig.Servers.WriteAsync("a");
        await rig.LoseDatabaseAsync(kept);
        File.Delete(RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg")[4]);
        await File.WriteAllTextAsync(kept[^1], "");
        string[] before = RecoveryRig.Fingerprint(rig.PathOf("a", "objects"));
        string rebuild = $"cluster rebuild --data-dir {rig.PathOf("a")}";

        await rig.RunAsync(rebuild, 5, Path.GetFileName(kept[^1]), older);
        await rig.RunAsync($"{rebuild} --at {older}", 5, "orders/0 at offset 4", "--accept-loss");
        await rig.RunAsync($"cluster drill --from {rig.PathOf("a")} --at {older}", 5, "only in part");
        RecoveryRig.Fingerprint(rig.PathOf("a", "objects")).ShouldBe(before);
        await rig.RunAsync($"{rebuild} --at {older} --accept-loss");

        rig.Servers.Written = 4;
        await rig.StartSingleAsync("a");
        await rig.Servers.ShouldServeAsync("a");
    }
}
