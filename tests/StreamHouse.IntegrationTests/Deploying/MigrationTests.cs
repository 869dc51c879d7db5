using System.Diagnostics;
using System.Text.Json;
using Grpc.Net.Client;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Migrating;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary><c>streamctl cluster migrate</c> and docs/operate/migration.md, with a real PostgreSQL and a real S3 server.</summary>
public sealed class MigrationTests(S3Gateway gateway, OldServer old) : IClassFixture<OldServer>
{
    [Fact]
    public async Task A_server_moves_by_the_guide_goes_back_and_moves_for_good()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Undrained);
        await rig.RefusedAsync("only in its node log: 3.");
        await rig.Site.ShellAsync(Site.CommandsOf(Site.Migration, "Drain") + Site.CommandsOf(Site.Migration, "Copy"));
        ToolRun accident = await Tool.RunAsync(
            ServerProcess.Executable, ["--data-dir", rig.Data, "--grpc-port", "0", "--http-port", "0", "--kafka-port", "0"], "");
        accident.ExitCode.ShouldBe(StreamHouse.Services.Starting.ExitCode.DataRefused, accident.Error);
        accident.Error.ShouldContain("It has moved to the fleet");

        ServerProcess fleet = await rig.StartFleetAsync();
        (await OldServer.DescribeAsync(fleet)).ShouldBe(old.Description);
        long idOfFleet = await NewProducerAsync(fleet);
        idOfFleet.ShouldBeGreaterThan(old.ProducerId);
        await rig.RefusedAsync("Servers use the database", "--undo");
        await fleet.StopAsync();
        await rig.Site.ShellAsync($"export DATABASE_URL='{rig.Site.Database}'\n{Site.CommandsOf(Site.Migration, "Go back")}");
        await rig.ShouldBeOpenAsync(source: true, fleet: false);

        await using (ServerProcess back = await TestSite.Busy.In(rig.Data).StartProcessAsync())
        {
            (await OldServer.DescribeAsync(back)).ShouldBe(old.Description);
            (await NewProducerAsync(back)).ShouldBeGreaterThan(idOfFleet);
            await Site.StreamctlAsync(back, "produce audit meanwhile");
            await rig.RefusedAsync("is running in");
        }
        await rig.MigrateAsync();
        fleet = await rig.StartFleetAsync();
        (await OldServer.DescribeAsync(fleet)).ShouldContain("meanwhile");
        using GrpcChannel channel = GrpcChannel.ForAddress(fleet.Grpc);
        (await old.ProduceAsync(channel, 2, "c")).ShouldBe(2, "The fleet recognizes the repeated batch.");
        (await old.ProduceAsync(channel, 3, "d")).ShouldBe(3);
        (await rig.MigrateAsync()).Output.ShouldContain("complete already");
        (await channel.FetchAsync("orders", 0, 3)).ShouldBe([(3L, "d")]);
        await rig.RefusedAsync("it changed the records of topic 'orders'", "--undo");
    }

    [Fact]
    public async Task A_queue_moves_with_its_settings_its_locks_and_its_dead_records()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        IReadOnlyList<ReceivedRecord> taken;
        await using (ServerProcess server = await TestSite.Busy.In(rig.Data).StartProcessAsync())
        {
            await using StreamHouseClient before = new(server.Grpc.ToString());
            await before.Queues.CreateAsync("orders", "jobs", new Dictionary<string, string> { ["share.delivery.count.limit"] = "7" }, Ct);
            taken = await before.Queues.ReceiveAsync("orders", "jobs", 100, Eventually.Limit, TimeSpan.FromHours(1), Ct);
            await before.Queues.RejectAsync("orders", "jobs", [taken[0].Receipt], Ct);
            await Eventually.TrueAsync(async () => (await before.Queues.DescribeAsync("orders", "jobs", Ct)).Counts.Dead == 1);
        }
        // The dead letter is in the node log.
        await DeployFiles.RunAsync(ServerProcess.Executable, "--data-dir", rig.Data, "--drain");

        await rig.MigrateAsync();

        await using StreamHouseClient after = new((await rig.StartFleetAsync()).Grpc.ToString());
        QueueInfo queue = await after.Queues.DescribeAsync("orders", "jobs", Ct);
        (queue.Counts.Held, queue.Counts.Dead, queue.Settings["share.delivery.count.limit"]).ShouldBe((taken.Count - 1, 1, "7"));
        (await after.Queues.RenewAsync("orders", "jobs", [taken[1].Receipt], ct: Ct))[0].Error.ShouldBeNull();
    }

    [Fact]
    public async Task A_dry_run_changes_nothing_and_the_real_run_keeps_all_ids()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        byte[] before = await File.ReadAllBytesAsync(Path.Combine(rig.Data, "metadata.db"));

        JsonElement plan = (await rig.MigrateAsync("--dry-run", "--output", "json")).Json;

        (Number("topics"), Number("localTopics"), Number("groups"), Number("objectsFound")).ShouldBe((2, 1, 1, 0));
        (await File.ReadAllBytesAsync(Path.Combine(rig.Data, "metadata.db"))).SequenceEqual(before).ShouldBeTrue();
        (await rig.QueryAsync("SELECT count(*) FROM pg_stat_user_tables")).ShouldBe(0L);
        (await rig.Bucket.ListAsync("", null, 1, Ct)).ShouldBeEmpty();

        string[] topics = await TopicsAsync(rig.OpenSourceAsync());
        CliRun run = await rig.MigrateAsync();

        run.Error.ShouldContain($"Objects: {Number("objects")} of {Number("objects")}");
        run.Error.ShouldContain($"Metadata: {Number("rows")} of {Number("rows")} rows");
        (await rig.QueryAsync("SELECT id FROM cluster")).ShouldBe(plan.GetProperty("clusterId").GetGuid());
        (await TopicsAsync(rig.OpenFleetAsync())).ShouldBe(topics);

        int Number(string name) => plan.GetProperty(name).GetInt32();

        static async Task<string[]> TopicsAsync(Task<SqlMetadataStore> opening)
        {
            await using SqlMetadataStore store = await opening;
            return [.. (await store.ListTopicsAsync(Ct)).Select(t => $"{t.Id} {t.Name} {string.Join(',', t.Config.Overrides)}")];
        }
    }

    [Fact]
    public async Task The_cost_of_the_fleet_leaves_out_what_the_old_server_has_used()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        long earlierHour = (DateTimeOffset.UtcNow.ToUnixTimeSeconds() / 3600) - 5;
        rig.ChangeSource($"INSERT INTO topic_usage SELECT {earlierHour}, id, 14400.25, 7, 0 FROM topics");

        await rig.MigrateAsync();

        await using SqlMetadataStore fleet = await rig.OpenFleetAsync();
        (await fleet.ReadUsageAsync("", 24, Ct)).Topics.Max(t => t.Usage.Puts).ShouldBe(0d);
    }

    [Fact]
    public async Task It_continues_after_a_failure_among_the_objects_and_a_kill_among_the_rows()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        await rig.InterruptAsync();
        await rig.ShouldBeOpenAsync(source: false, fleet: false);
        await AddTriggerAsync(rig, "PERFORM pg_advisory_xact_lock(7)");
        await using (NpgsqlConnection holder = new(rig.Site.Database + ";Pooling=false"))
        {
            await holder.OpenAsync();
            await using NpgsqlCommand hold = new("SELECT pg_advisory_lock(7)", holder);
            await hold.ExecuteNonQueryAsync();
            string[] command = [.. rig.Variables.Select(v => $"{v.Key}={v.Value}"), CliRun.Executable, "cluster", "migrate", rig.Data];
            using Process killed = Process.Start(new ProcessStartInfo("env", command) { RedirectStandardError = true })!;
            try
            {
                await Eventually.TrueAsync(
                    async () => await rig.QueryAsync("SELECT 1 FROM pg_locks WHERE objid = 7 AND NOT granted") is not null, "It copies the manifest");
                await rig.RefusedAsync("another migration is running");
            }
            finally
            {
                killed.Kill();
                await killed.WaitForExitAsync();
            }
        }
        await rig.ShouldBeOpenAsync(source: false, fleet: false);

        JsonElement result = (await rig.MigrateAsync("--output", "json")).Json;

        result.GetProperty("objectsFound").GetInt32().ShouldBe(result.GetProperty("objects").GetInt32());
        await rig.ShouldBeOpenAsync(source: false, fleet: true);
    }

    [Fact]
    public async Task A_failure_between_the_two_databases_never_leaves_both_open()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        await FailAtAsync("INSERT");
        await rig.ShouldBeOpenAsync(source: true, fleet: false);
        await rig.MigrateAsync();
        await rig.ShouldBeOpenAsync(source: false, fleet: true);

        await FailAtAsync("DELETE", "--undo");
        await rig.ShouldBeOpenAsync(source: false, fleet: false);
        await rig.RefusedAsync("has begun to undo it");
        await rig.MigrateAsync("--undo");
        await rig.ShouldBeOpenAsync(source: true, fleet: false);

        // A row in this table closes the server's database.
        async Task FailAtAsync(string statement, params string[] options)
        {
            rig.ChangeSource($"CREATE TRIGGER fault BEFORE {statement} ON schema_version BEGIN SELECT raise(ABORT, 'says the test'); END");
            await rig.RefusedAsync("says the test", options);
            rig.ChangeSource("DROP TRIGGER fault");
        }
    }

    [Fact]
    public async Task Wrong_copies_are_found_and_an_incomplete_migration_can_be_undone()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        await rig.InterruptAsync();
        await AddTriggerAsync(rig, "NEW.position = NEW.position + 1");
        (await rig.RefusedAsync("The copy of the table segments")).ShouldBe(ExitCode.Damaged);

        string key = (await rig.Bucket.ListAsync("", null, 100, Ct)).First(o => o.Key.EndsWith(".seg", StringComparison.Ordinal)).Key;
        byte[] bytes = await File.ReadAllBytesAsync(Path.Combine(rig.Data, "objects", key));
        bytes[100] ^= 1;
        await rig.Bucket.DeleteAsync(key, Ct);
        await rig.Bucket.PutAsync(key, [bytes], Ct);
        await rig.RefusedAsync($"The copy of '{key}'");

        await rig.MigrateAsync("--undo");
        await rig.ShouldBeOpenAsync(source: true, fleet: false);

        await File.WriteAllBytesAsync(Path.Combine(rig.Data, "objects", key), bytes);
        await rig.RefusedAsync("checksum", "--dry-run");
        File.Delete(Path.Combine(rig.Data, "objects", key));
        await rig.RefusedAsync("It is missing", "--dry-run");
    }

    [Fact]
    public async Task The_metadata_of_a_commit_moves_with_its_zero_byte()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        rig.ChangeSource("UPDATE group_offsets SET group_id = 'python', metadata = 'a' || char(0)");

        await rig.MigrateAsync();

        await using StreamHouseClient fleet = new((await rig.StartFleetAsync()).Grpc.ToString());
        (await fleet.Admin.FetchGroupOffsetsAsync("python", ct: Ct)).Select(offset => offset.Metadata).Distinct().ShouldBe(["a\0"]);
    }

    [Fact]
    public async Task A_source_that_a_fleet_could_not_continue_is_refused()
    {
        // Each fault is checked before those above it.
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        foreach ((string fault, string message) in ((string, string)[])
        [
            ("UPDATE cluster SET milestone = 1", "is older than the objects"),
            ("UPDATE partition_leases SET node_log = topic_id", "The node log of"),
            ("UPDATE group_offsets SET group_id = group_id || char(0)", "U+0000"),
            ("""UPDATE topics SET config = '{"streamhouse.agent.group":"x"}'""", "names an agent group"),
            ("DELETE FROM schema_version WHERE version > 7", "has schema version 7"),
        ])
        {
            rig.ChangeSource(fault);
            await rig.RefusedAsync(message);
        }
        Directory.Delete(rig.Data, recursive: true);
        (await rig.RefusedAsync("is not the data folder")).ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task A_target_that_is_in_use_or_mistyped_is_refused()
    {
        await using MigrationRig first = await MigrationRig.CreateAsync(gateway, old.Drained);
        await first.Bucket.PutAsync($"{Guid.NewGuid():D}/cluster.json", [new byte[1]], Ct);
        await first.RefusedAsync("it holds cluster");
        await first.MigrateAsync("--allow-other-clusters");

        await using MigrationRig backup = await MigrationRig.CreateAsync(gateway, old.Drained);
        foreach ((string name, string value, string message) in ((string, string, string)[])
        [
            ("DATABASE_URL", first.Site.Database, "it holds a cluster"), ("STREAMHOUSE_BUCKET", first.Site.Bucket.Bucket, "another database"),
            ("DATABASE_URL", "", "is not set"), ("DATABASE_URL", "mysql://db", "is invalid"),
            ("DATABASE_URL", first.Site.Database + "x", "does not exist"), ("STREAMHOUSE_BUCKET", "no-such-bucket", "Do not start a server"),
        ])
        {
            backup.Variables[name] = value;
            await backup.RefusedAsync(message);
            backup.Variables[name] = backup.Site.Stores[name];
        }
        await using (SqlMetadataStore early = await backup.OpenFleetAsync())
        {
            await early.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
        }
        await backup.RefusedAsync("it holds a cluster");
        await backup.ShouldBeOpenAsync(source: true, fleet: true);

        first.Variables["DATABASE_URL"] = await PostgresServer.CreateDatabaseAsync();
        await first.RefusedAsync("no record of that migration");
        await first.RefusedAsync("no record of that migration", "--undo");
        await first.ShouldBeOpenAsync(source: false, fleet: true);
        await first.MigrateAsync("--undo", "--force");
        await first.ShouldBeOpenAsync(source: true, fleet: true);
    }

    [Fact]
    public async Task Only_writes_of_clients_end_the_way_back_and_a_paused_server_cannot_write_after_it()
    {
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, old.Drained);
        await rig.MigrateAsync();
        foreach ((string write, string reverse, string message) in ((string, string, string)[])
        [
            ("""group_offsets SET "offset" = "offset" + 1""", """group_offsets SET "offset" = "offset" - 1""", "group 'billing'"),
            ("cluster_settings SET value = '7' WHERE value = '6'", "cluster_settings SET value = '6' WHERE value = '7'",
                "the setting num.partitions"),
            ("""topics SET config = config || '{"a":"b"}'""", "topics SET config = config - 'a'", "changed topic"),
            ("topics SET deleted_at = 1 WHERE name = 'audit'", "topics SET deleted_at = NULL WHERE name = 'audit'", "topic 'audit'"),
            ("topics SET deleted_at = NULL WHERE name = 'gone'", "topics SET deleted_at = 1 WHERE name = 'gone'", "topic 'gone'"),
        ])
        {
            await rig.QueryAsync($"UPDATE {write}");
            await rig.RefusedAsync(message, "--undo");
            await rig.QueryAsync($"UPDATE {reverse}");
        }

        // The fleet does this by itself: it merges objects, moves partitions, and lets records and offsets expire.
        await rig.QueryAsync(
            """
            UPDATE segments SET object_id = gen_random_uuid(); UPDATE objects SET state = 'pending_delete';
            UPDATE partition_leases SET epoch = 77, log_start_offset = end_offset; DELETE FROM group_offsets
            """);
        await using SqlMetadataStore paused = await rig.OpenFleetAsync();
        string starts = ServerStarts.Extend((await paused.ReadSettingsAsync(Ct))[ServerStarts.Name], Guid.NewGuid(), version: 0);
        await rig.QueryAsync($"UPDATE cluster_settings SET value = '{starts}' WHERE name = '{ServerStarts.Name}'");
        await rig.MigrateAsync("--undo", "--dry-run");
        await rig.ShouldBeOpenAsync(source: false, fleet: true);

        // An undo that is killed between its two transactions leaves this.
        using (MigrationDatabase fleet = MigrationDatabase.OpenPostgres(rig.Site.Database))
        {
            fleet.Write(session => (MigrationMark.Read(session)! with { State = MigrationState.Returned }).Write(session));
        }
        await rig.RefusedAsync("Complete the undo");
        await rig.MigrateAsync("--undo");

        (await Should.ThrowAsync<BrokerException>(paused.AllocateProducerIdsAsync(1, Ct))).Message.ShouldContain("closed_by_migration");
        (await rig.MigrateAsync("--undo")).Output.ShouldContain("has not moved");
        await using SqlMetadataStore source = await rig.OpenSourceAsync();
        (await source.ListLeasesAsync(Ct)).ShouldAllBe(lease => lease.Epoch == 77 && lease.LogStartOffset == lease.EndOffset);
        (await source.ReadSettingsAsync(Ct))[ServerStarts.Name].ShouldBe(starts, "Mirrors of compacted topics know the fleet's last start.");
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task A_server_with_its_own_database_and_bucket_moves_too()
    {
        await using MigrationRig before = new(await Site.CreateAsync(gateway));
        await using MigrationRig rig = new(await Site.CreateAsync(gateway));
        await using (ServerProcess server = await TestSite.Busy.In(rig.Data).StartProcessAsync(before.Variables))
        {
            await Site.StreamctlAsync(server, "topic create orders");
            await Site.StreamctlAsync(server, "produce orders hello");
        }
        await DeployFiles.RunAsync(
            "env", [.. before.Variables.Select(v => $"{v.Key}={v.Value}"), ServerProcess.Executable, "--data-dir", rig.Data, "--drain"]);
        await rig.RefusedAsync("--from-database");
        await rig.RefusedAsync("--from-bucket", "--from-database", before.Site.Database);

        await rig.MigrateAsync("--from-database", before.Site.Database, "--from-bucket", before.Site.Bucket.Bucket);

        (await Should.ThrowAsync<BrokerException>(before.OpenFleetAsync())).Message.ShouldContain("It has moved");
        ServerProcess fleet = await rig.StartFleetAsync();
        (await Site.StreamctlAsync(fleet, "consume orders")).ShouldContain("hello");
        await fleet.StopAsync();
        await rig.MigrateAsync("--undo", "--from-database", before.Site.Database);
        await using SqlMetadataStore reopened = await before.OpenFleetAsync();
        await reopened.CheckAsync(Ct);
    }

    private static Task<object?> AddTriggerAsync(MigrationRig rig, string statement) => rig.QueryAsync(
        $"""
        CREATE FUNCTION disturb() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN {statement}; RETURN NEW; END';
        CREATE TRIGGER disturb BEFORE INSERT ON segments FOR EACH ROW EXECUTE FUNCTION disturb()
        """);

    private static async Task<long> NewProducerAsync(ServerProcess server)
    {
        using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
        return (await channel.UnaryAsync(ProducerService.InitProducer, new InitProducerRequest())).ProducerId;
    }
}
