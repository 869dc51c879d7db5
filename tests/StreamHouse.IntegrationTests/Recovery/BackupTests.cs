using System.Text.Json;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Storage.Backups;

namespace StreamHouse.IntegrationTests.Recovery;

public sealed class BackupTests
{
    [Fact]
    public async Task Backups_are_incremental_and_each_restores_its_own_time()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync($"backup create --to {rig.Vault} --dry-run", 0, "Can back up");
        Directory.Exists(rig.Vault).ShouldBeFalse();
        await rig.CommitAsync(2);
        string first = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync("produce orders later");
        await rig.RunAsync($"backup create --to {rig.Vault}", 0, "Copied: 1 object ", "100 %");
        await rig.RunAsync("checkpoint list", 0, "The newest backup is from");
        (await rig.RunAsync($"backup list --from {rig.Vault} -o json")).Json.GetArrayLength().ShouldBe(2);
        string[] before = RecoveryRig.Fingerprint(rig.Vault);
        await rig.RunAsync($"cluster drill --from {rig.Vault}", 0, "can be restored", "everything after the checkpoint", "Took");
        string restore = $"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")} --at";
        await rig.RunAsync($"{restore} 2h", 3, first);
        await rig.RunAsync($"{restore} {first} --dry-run", 0, "Can restore", first);
        Directory.Exists(rig.PathOf("b")).ShouldBeFalse();

        await rig.RunAsync($"{restore} {first}", 0, "Remove them again");

        RecoveryRig.Fingerprint(rig.Vault).ShouldBe(before);
        await rig.RunAsync($"{restore} {first}", 1, "is in use");
        await rig.StartSingleAsync("b");
        await rig.Servers.ShouldServeAsync("b");
        (await rig.ReadOffsetAsync("b")).ShouldBe(2);
        CliRun third = await rig.RunAsync($"backup create --to {rig.Vault} --keep 1 --all-histories -o json");
        third.Json.GetProperty("deletedBackups").GetInt32().ShouldBe(2);
        RecoveryRig.FilesIn(rig.Vault, "*.seg").Length.ShouldBe(third.Json.GetProperty("objects").GetInt32());
        await rig.RunAsync($"backup verify --from {rig.Vault} --deep");
    }

    [Fact]
    public async Task A_restored_spare_neither_deletes_the_backups_of_its_original_nor_passes_for_it()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        string first = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("spare")}");
        await rig.RunAsync("produce orders later");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.StartSingleAsync("spare");

        await rig.RunAsync($"backup create --to {rig.Vault} --keep 1", 0, "2 backups of another history", "--all-histories");
        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1");

        await rig.RunAsync($"backup verify --from {rig.Vault} --deep --at {first}");
        string original = await rig.TimeOfAsync($"backup create --to {rig.Vault} --keep 1 --addr {rig.Servers["a"].Endpoints.Grpc}");
        string spare = await rig.TimeOfAsync($"backup create --to {rig.Vault} --keep 2");
        (await rig.RunAsync($"backup list --from {rig.Vault} -o json")).Json.GetArrayLength().ShouldBe(3);
        string restore = $"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}";
        await rig.RunAsync(restore, 1, "--at", original, spare);
        await rig.RunAsync($"{restore} --at {original}");
    }

    [Theory]
    [InlineData(34, 2)]
    [InlineData(36, 0)]
    public void Pruning_spares_another_history_until_it_has_ended(int silentDays, int spared)
    {
        DateTimeOffset start = DateTimeOffset.UnixEpoch;
        CheckpointName made = new(OwnerState.EraLength + 1, start.AddDays(100 + silentDays), "");

        VaultPruning.ListRivals([new(1, start, ""), new(2, start.AddDays(100), ""), made], made).Count.ShouldBe(spared);
    }

    [Fact]
    public async Task Damage_names_its_key_and_the_older_backup_which_an_interrupted_restore_can_then_take()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        string first = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        string[] older = RecoveryRig.FilesIn(rig.Vault);
        await rig.RunAsync("produce orders later");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        string restore = $"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}";

        foreach (string file in RecoveryRig.FilesIn(rig.Vault).Except(older))
        {
            RecoveryRig.FlipByte(file, 130);
            foreach (string line in new[] { $"backup verify --deep --from {rig.Vault}", $"cluster drill --from {rig.Vault}", restore })
            {
                await rig.RunAsync(line, 5, Path.GetFileName(file), first);
            }
            RecoveryRig.FlipByte(file, 130);
        }

        await Should.ThrowAsync<Exception>(rig.StartSingleAsync("b"));
        await rig.RunAsync($"{restore} --at {first}");
        await File.WriteAllTextAsync(older[^1], "short");
        await rig.RunAsync($"backup verify --from {rig.Vault}", 5, "It has 5 bytes");
        await rig.RunAsync($"backup create --to {rig.Vault}", 0, "Copied: 1 object ");
        await rig.StartSingleAsync("b");
        await rig.Servers.ShouldServeAsync("b");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_restore_that_accepts_a_damaged_object_names_its_offsets_and_brings_back_all_other_records(bool isMissing)
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        await rig.RunAsync("topic create hurt -p 1");
        await rig.RunAsync("produce hurt one");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        string[] sound = RecoveryRig.FilesIn(rig.Vault, "*.seg");
        await rig.RunAsync("produce hurt two");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        string damaged = RecoveryRig.FilesIn(rig.Vault, "*.seg").Except(sound).Single();
        await rig.RunAsync("produce hurt three");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        Action<string> lose = isMissing ? File.Delete : file => RecoveryRig.FlipByte(file, 130);
        lose(damaged);
        string restore = $"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}";
        await rig.RunAsync(restore, 5, Path.GetFileName(damaged), "It has records of hurt/0.", "--accept-loss");

        await rig.RunAsync(
            $"{restore} --accept-loss", 0, "Restored a part of the backup", "hurt/0: some or all records from offset 1, and before offset 2.");

        File.Exists(damaged.Replace(rig.Vault, rig.PathOf("b", "objects"), StringComparison.Ordinal)).ShouldBe(!isMissing);
        await rig.StartSingleAsync("b");
        await rig.Servers.ShouldServeAsync("b");
        (await rig.RunAsync("consume hurt --limit 1 -o raw")).Lines.ShouldBe(["one"]);
        await rig.RunAsync("topic trim hurt --partition 0 --before-offset 2 --yes");
        await rig.RunAsync("produce hurt four");
        (await rig.ReadAsync("hurt")).ShouldBe(["three", "four"]);
        await rig.RunAsync($"backup create --to {rig.PathOf("second")}");
    }

    [Fact]
    public async Task The_drill_finds_damage_in_the_middle_and_pruning_spares_good_backups_and_foreign_files()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        string foreign = Path.Combine(Directory.CreateDirectory(Path.Combine(rig.Vault, ".tmp")).FullName, "notes.txt");
        await File.WriteAllTextAsync(foreign, "mine");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        RecoveryRig.FlipByte(RecoveryRig.FilesIn(rig.Vault, "*.seg")[1], 130);
        await rig.RunAsync($"cluster drill --from {rig.Vault}", 5, "damaged");
        File.Delete(RecoveryRig.FilesIn(rig.Vault, "*.part")[1]);

        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 14", 5, "To give this one up");
        await rig.RunAsync($"backup create --to {rig.Vault} --keep 2", 5, "No backup was deleted");
        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1 --dry-run");

        RecoveryRig.FilesIn(rig.Vault, "*.json").Length.ShouldBe(3);
        (await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1 -o json")).Json.GetProperty("deletedBackups").GetInt32().ShouldBe(2);
        JsonElement audited = JsonElement.Parse(await File.ReadAllTextAsync(RecoveryRig.FilesIn(rig.Vault, "*.jsonl").Single()));
        (audited.GetProperty("action").GetString(), audited.GetProperty("backups").GetArrayLength()).ShouldBe(("prune_backups", 2));
        RecoveryRig.FilesIn(rig.Vault, "*.part").ShouldHaveSingleItem();
        File.Exists(foreign).ShouldBeTrue();
    }

    [Fact]
    public async Task Pruning_that_fails_after_it_has_deleted_a_backup_is_audited()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync($"backup create --to {rig.Vault}");
        JsonElement made = (await rig.RunAsync($"backup create --to {rig.Vault} -o json")).Json;
        string locks = Path.Combine(rig.Vault, made.GetProperty("clusterId").GetString()!, "locks");
        Directory.CreateDirectory(locks).Delete();
        await File.WriteAllTextAsync(locks, "This file is in the way of the lock.");

        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1", 1);

        (await rig.RunAsync($"backup list --from {rig.Vault} -o json")).Json.GetArrayLength().ShouldBe(1);
        JsonElement audited = JsonElement.Parse(await File.ReadAllTextAsync(RecoveryRig.FilesIn(rig.Vault, "*.jsonl").ShouldHaveSingleItem()));
        audited.GetProperty("backups").GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task Pruning_keeps_the_older_backup_if_the_newest_lacks_an_object()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        string first = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        string[] older = RecoveryRig.FilesIn(rig.Vault, "*.seg");
        await rig.RunAsync("produce orders later");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        File.Delete(RecoveryRig.FilesIn(rig.Vault, "*.seg").Except(older).First());

        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1 --dry-run", 5, "No backup was deleted");
        await rig.RunAsync($"backup prune --from {rig.Vault} --keep 1", 5, "No backup was deleted");

        await rig.RunAsync($"backup verify --from {rig.Vault} --deep --at {first}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lost_object_stops_backups_only_until_its_records_are_trimmed(bool isMissing)
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync("Topics:DurabilityDefault=Object");
        string[] objects = RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg");
        await rig.RunAsync("topic create quiet -p 1");
        await rig.RunAsync("produce quiet one");
        string lost = RecoveryRig.FilesIn(rig.PathOf("a"), "*.seg").Except(objects).Single();
        Action<string> lose = isMissing ? File.Delete : file => RecoveryRig.FlipByte(file, 130);
        lose(lost);
        await rig.RunAsync($"backup create --to {rig.Vault}", 5, Path.GetFileName(lost), "quiet/0", "topic trim");

        await rig.RunAsync("topic trim quiet --all --yes");

        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"backup create --to {rig.Vault} --keep 1", 0, "Copied: 0 objects");
        await rig.RunAsync($"cluster drill --from {rig.Vault}");
        await rig.RunAsync($"cluster drill --data-dir {rig.PathOf("a")}");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}");
        await rig.StartSingleAsync("b");
        await rig.Servers.ShouldServeAsync("b");
        await rig.RunAsync("produce quiet two");
        (await rig.ReadAsync("quiet")).ShouldBe(["two"]);
    }

    [Fact]
    public async Task Wrong_places_and_newer_schemas_are_refused_before_any_write()
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.RunAsync($"backup create --to {rig.PathOf("a", "objects")} --keep 1", 1, "is the store of the servers");
        await rig.RunAsync($"backup create --to {rig.PathOf("a")}", 1, "data folder");
        foreach (string typo in new[] { "s3:/vault", "gs://vault", "s3://", "$VAULT/x", "" })
        {
            await rig.RunAsync($"backup create --to {typo}", 2);
        }
        await rig.RunAsync($"backup list --from {rig.Vault}", 3, "no complete backup");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"cluster restore --from {rig.Vault}", 2, "--data-dir");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.Vault}", 1, "holds backups");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("a")}", 1, "is in use");
        await rig.LoseDatabaseAsync();
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("a")}", 1, "'streamctl cluster rebuild' loses less");

        string[] before = RecoveryRig.Fingerprint(rig.Vault);
        await rig.StartSingleAsync("other");
        await rig.RunAsync($"backup create --to {rig.Vault} --keep 1", 1, "has the backups of cluster");
        RecoveryRig.Fingerprint(rig.Vault).ShouldBe(before);

        string file = RecoveryRig.FilesIn(rig.Vault, "*.json").Single();
        CheckpointIndex index = CheckpointIndex.TryDecode(await File.ReadAllBytesAsync(file))!;
        await File.WriteAllBytesAsync(file, (index with { Contents = index.Contents with { Schema = 999 } }).Encode());
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}", 1, "schema version 999");
        Directory.Exists(rig.PathOf("b")).ShouldBeFalse();
    }

    [Fact]
    public async Task Users_need_the_key_and_a_restored_server_keeps_logins_rights_and_masks()
    {
        await using RecoveryRig rig = new();
        (string key, string wrong) = (rig.PathOf("key"), rig.PathOf("wrong"));
        await File.WriteAllTextAsync(key, new string('k', 40));
        await File.WriteAllTextAsync(wrong, new string('w', 40));
        (rig.Variables["STREAMHOUSE_USER"], rig.Variables["STREAMHOUSE_PASSWORD"]) = ("admin", "a password of a test");
        rig.Servers.Login = new LoginOptions { User = "admin", Password = "a password of a test" };
        await rig.Servers.ShouldRefuseAsync("a", [$"Recovery:KeyFile={key}.missing"], 2, "KeyFile");
        await rig.StartSingleAsync("a", $"Recovery:KeyFile={key}", "Security:CreateAdmin=true", "Security:AdminPassword=a password of a test");
        await rig.Servers.CreateTopicAsync();
        await rig.RunAsync("acl add alice read --topic orders");
        await using (StreamHouseClient client = rig.Servers.Connect("a"))
        {
            await client.Records.SetMasksAsync("orders", new RecordMasks { Headers = ["card"] });
            await client.Security.AddUserAsync("alice", "alices-password");
        }
        await rig.RunAsync("topic branch orders trial");
        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"backup create --to {rig.Vault} --user alice --password alices-password", 7, "no super user", "Security:SuperUsers");
        string restore = $"cluster restore --from {rig.Vault} --data-dir";

        await rig.RunAsync($"{restore} {rig.PathOf("b")} --key-file {wrong}", 1, "another key");
        await File.WriteAllTextAsync(key, new string('k', 40) + "\r\n", System.Text.Encoding.Unicode);
        await rig.RunAsync($"{restore} {rig.PathOf("b")} --key-file {key}", 0, "2 users");
        await rig.RunAsync($"{restore} {rig.PathOf("c")}", 1, "all users would be lost", "--key-file", "--without-users");
        await rig.RunAsync(
            $"{restore} {rig.PathOf("c")} --without-users", 0, "all users, without --key-file", "--create-admin", "ALL USERS ARE LOST");

        await rig.StartSingleAsync("b");
        await rig.RunAsync("acl list", 0, "alice");
        await using (StreamHouseClient client = rig.Servers.Connect("b"))
        {
            (await client.Records.GetRulesAsync("trial")).Masks.Headers.ShouldBe(["card"]);
        }
        await rig.StartSingleAsync("c");
        await rig.RunAsync("topic list", 7);
        await rig.Servers.StopAllAsync();
        string audit = await File.ReadAllTextAsync(rig.PathOf("a", "audit.jsonl")) + await File.ReadAllTextAsync(rig.PathOf("b", "audit.jsonl"));
        Array.ForEach(["branch_topic", "begin_backup", "end_backup", "restore_cluster"], action => audit.ShouldContain(action));
    }

    [Fact]
    public async Task Backup_and_rebuild_without_a_key_bring_the_users_back()
    {
        await using RecoveryRig rig = new();
        (rig.Variables["STREAMHOUSE_USER"], rig.Variables["STREAMHOUSE_PASSWORD"]) = ("admin", "a password of a test");
        rig.Servers.Login = new LoginOptions { User = "admin", Password = "a password of a test" };
        await rig.StartSingleAsync("a", "Security:CreateAdmin=true", "Security:AdminPassword=a password of a test");
        await rig.Servers.CreateTopicAsync();
        await rig.RunAsync("acl add alice read --topic orders");
        await using (StreamHouseClient client = rig.Servers.Connect("a"))
        {
            await client.Security.AddUserAsync("alice", "alices-password");
        }

        await rig.RunAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync($"backup list --from {rig.Vault}", 0, "included");
        await rig.RunAsync($"cluster drill --data-dir {rig.PathOf("a")}", 0, "2 users");
        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("b")}", 0, "2 users");

        await rig.StartSingleAsync("b");
        await rig.RunAsync("topic list --user alice --password alices-password", 0, "orders");
    }
}
