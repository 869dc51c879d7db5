using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Ownership.OwnerRig;

namespace StreamHouse.Tests.Ownership;

/// <summary>Restores, moves, upgrades and failovers with PostgreSQL's own tools. Each needs at most one setting.</summary>
[Full]
public sealed class PostgresOwnerTests : IAsyncDisposable
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"streamhouse-owner-{Guid.NewGuid():N}");
    private readonly OwnerRig _rig = new();

    private string Primary => Path.Combine(_folder, "primary");

    private string Second => Path.Combine(_folder, "second");

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        if (Directory.Exists(_folder))
        {
            await PostgresServer.ScriptAsync("remove", Primary);
            await PostgresServer.ScriptAsync("remove", Second);
            Directory.Delete(_folder, recursive: true);
        }
    }

    [Fact]
    public async Task Copy_cannot_start_beside_the_live_fleet_but_is_a_restore_after_its_death()
    {
        string original = await PostgresServer.CreateDatabaseUrlAsync(), copied = await PostgresServer.CreateDatabaseUrlAsync();
        OwnerServer live = await _rig.StartAsync(
            await OpenAsync(original), Fast with { Lifecycle = Fast.Lifecycle with { MilestoneInterval = TimeSpan.FromSeconds(1) } });
        await live.AppendAsync("a");
        await CopyAsync(original, copied);
        await live.AppendAsync("b");
        SqlMetadataStore copy = await OpenAsync(copied);

        await _rig.RefusalAsync(copy, Fast);
        await _rig.RefusalAsync(copy, Fast with { DatabaseMoved = true });
        (await _rig.RefusalAsync(copy, Fast with { AcceptOldMetadata = true })).ShouldContain("Another database is using");
        await _rig.NextMilestoneAsync();
        live.Broker.Failed.IsCompleted.ShouldBeFalse();

        await live.KillAsync();
        OwnerServer restored = await _rig.StartAsync(copy, Fast with { AcceptOldMetadata = true });
        await restored.AppendAsync("c");
        (await restored.ReadAsync()).ShouldBe(["0:a", "1:b", "2:c"]);
        (await _rig.RefusalAsync(await OpenAsync(original), Fast)).ShouldContain("older copy");
    }

    [Fact]
    public async Task Dump_of_a_stopped_fleet_is_a_move()
    {
        string original = await PostgresServer.CreateDatabaseUrlAsync(), moved = await PostgresServer.CreateDatabaseUrlAsync();
        await WriteAndStopAsync(original);
        await CopyAsync(original, moved);

        await AssertMovedAsync(moved);
    }

    [Fact]
    public async Task Dump_that_replaces_the_tables_stops_a_running_server()
    {
        string original = await PostgresServer.CreateDatabaseUrlAsync();
        SqlMetadataStore database = await OpenAsync(original);
        OwnerServer server = await _rig.StartAsync(database, Slow);
        await server.AppendAsync("a");

        // The server's calls wait meanwhile. Otherwise the restore could run into their locks.
        server.Metadata.Unavailable = true;
        await ShellAsync($"dump=$(pg_dump --clean {original}); psql -Xq -1 -v ON_ERROR_STOP=1 {original} <<<\"$dump\"");
        server.Metadata.Unavailable = false;

        (await server.FailureAsync()).ShouldBeOfType<OwnershipLostException>().Message.ShouldContain("not the one that owns");
        (await BucketOwnership.InspectAsync(database, _rig.Objects, Ct)).Standing.ShouldBe(OwnerStanding.Lost);
    }

    [Fact]
    public async Task Missing_tables_stop_a_running_server()
    {
        SqlMetadataStore database = await OpenAsync(await PostgresServer.CreateDatabaseUrlAsync());
        OwnerServer server = await _rig.StartAsync(database, Slow);

        await ExecuteAsync(database, "DROP TABLE cluster");

        (await server.FailureAsync()).Message.ShouldContain("no longer has this cluster");
    }

    [Fact]
    public async Task Database_that_refuses_the_control_functions_still_tells_a_dump_from_the_owner()
    {
        string original = await PostgresServer.CreateDatabaseUrlAsync(), moved = await PostgresServer.CreateDatabaseUrlAsync();
        string role = $"hosted_{Guid.NewGuid():N}";
        await ShellAsync($"psql -Xq {original} -c 'CREATE ROLE {role} LOGIN'");
        foreach (string database in new[] { original, moved })
        {
            await ShellAsync(
                $"psql -Xq {database} -c 'GRANT CREATE ON SCHEMA public TO {role}; "
                + "REVOKE EXECUTE ON FUNCTION pg_control_system, pg_current_wal_lsn FROM PUBLIC'");
        }
        (original, moved) = (AsRole(original), AsRole(moved));
        await WriteAndStopAsync(original);
        OwnerState state = (await (await OpenAsync(original)).ReadOwnerAsync(null, Ct))!;
        (state.Identity[..2], state.Timeline, state.IsSameDatabase).ShouldBe(("0/", 0, true));
        await CopyAsync(original, moved);

        await AssertMovedAsync(moved);

        string AsRole(string url) => url.Replace("//streamhouse@", $"//{role}@", StringComparison.Ordinal);
    }

    [Fact]
    [Long("It keeps both cores busy for long.")]
    public async Task Upgrade_with_pg_upgrade_is_a_move()
    {
        await WriteAndStopAsync(await PostgresServer.ScriptAsync("start", Primary));
        await ShellAsync(
            $$"""
            bin=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -1)
            mkdir {{Second}} && cd {{Second}}
            user=()
            if [ "$(id -u)" = 0 ]; then chown postgres .; user=(runuser -u postgres --); fi
            "${user[@]}" $bin/pg_ctl -D {{Primary}}/data -w -m fast stop
            "${user[@]}" $bin/initdb -D data -U streamhouse --auth=trust --no-sync -E UTF8 --locale=C.UTF-8
            "${user[@]}" $bin/pg_upgrade -b $bin -B $bin -d {{Primary}}/data -D data -U streamhouse --link --no-sync -o '-c fsync=off'
            """);

        await AssertMovedAsync(await PostgresServer.ScriptAsync("start", Second));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Promoted_asynchronous_standby_needs_a_repair_unless_the_servers_had_stopped(bool isRecovery)
    {
        string primary = await PostgresServer.ScriptAsync("start", Primary);
        OwnerServer before = await _rig.StartAsync(await OpenAsync(primary), isRecovery ? Slow : Fast);
        await before.AppendAsync("a");
        await (isRecovery ? Task.CompletedTask : before.StopAsync());
        string standby = await PostgresServer.ScriptAsync("standby", Second, $"{new Uri(primary).Port}");
        await PostgresServer.ScriptAsync("promote", Second);
        if (isRecovery)
        {
            // No milestone follows, so only the timeline shows that this record is missing.
            await before.AppendAsync("b");
            await before.KillAsync();
            _rig.Objects.SetLastModified(_rig.Milestones[^1], DateTimeOffset.UtcNow - TimeSpan.FromHours(1));
        }
        SqlMetadataStore promoted = await OpenAsync(standby);
        if (isRecovery)
        {
            (await _rig.RefusalAsync(promoted, Fast)).ShouldContain("may lack their last commits");
        }

        OwnerServer after = await _rig.StartAsync(promoted, Fast with { AcceptOldMetadata = isRecovery });

        await after.AppendAsync("c");
        (await after.ReadAsync()).ShouldBe(isRecovery ? ["0:a", "1:b", "2:c"] : ["0:a", "1:c"]);
        await _rig.NextMilestoneAsync();
        OwnerState state = (await promoted.ReadOwnerAsync(null, Ct))!;
        (state.StoredTimeline, state.Milestone / OwnerState.EraLength).ShouldBe((2, isRecovery ? 1 : 0));
    }

    [Fact]
    public async Task Asynchronous_standby_behind_one_name_refuses_a_start_and_its_promotion_demands_a_repair()
    {
        string primary = await PostgresServer.ScriptAsync("start", Primary);
        await ShellAsync($"psql -Xq {primary} -c 'CREATE ROLE plain LOGIN; GRANT CREATE ON SCHEMA public TO plain'");
        using TcpProxy proxy = new(new Uri(primary).Port);
        string url = $"postgres://plain@127.0.0.1:{proxy.Port}/postgres";
        SqlMetadataStore database = await OpenAsync(url);
        OwnerServer server = await _rig.StartAsync(database, Slow);
        await server.AppendAsync("a");
        string standby = await PostgresServer.ScriptAsync("standby", Second, $"{new Uri(primary).Port}");
        await Eventually.TrueAsync(async () => await PostgresServer.QueryAsync(
            $"Host=127.0.0.1;Port={proxy.Port};Username=streamhouse;Database=postgres", "SELECT count(*) > 0 FROM pg_stat_replication") is true);

        string refusal = (await Should.ThrowAsync<BrokerException>(() => OpenAsync(url))).Message;
        refusal.ShouldContain("has a standby");
        refusal.ShouldContain("Postgres:AllowLossyFailover");

        await PostgresServer.ScriptAsync("promote", Second);
        proxy.SwitchTo(new Uri(standby).Port);
        server.Metadata.Failing.SetResult(await database.Failed.WaitAsync(Eventually.Limit, Ct));
        (await server.FailureAsync()).ShouldBeOfType<OwnershipLostException>();
        await server.KillAsync();
        (await _rig.RefusalAsync(await OpenAsync(url), Slow)).ShouldContain("failed over without synchronous replication");
    }

    private static Task CopyAsync(string from, string to) =>
        ShellAsync($"pg_dump --format=custom --no-acl {from} | pg_restore --no-owner --dbname {to}");

    private static async Task ShellAsync(string script) => await Tool.OutputAsync("bash", ["-euo", "pipefail", "-c", $"exec 2>&1\n{script}"]);

    private async Task<SqlMetadataStore> OpenAsync(string url) =>
        _rig.Keep(await SqlMetadataStore.OpenPostgresAsync(new PostgresOptions { Url = url }, NullLogger<SqlMetadataStore>.Instance, Ct));

    private async Task WriteAndStopAsync(string url)
    {
        OwnerServer server = await _rig.StartAsync(await OpenAsync(url), Slow);
        await server.AppendAsync("a");
        await server.StopAsync();
    }

    // The milestones are slow, so the start must not wait for them.
    private async Task AssertMovedAsync(string url)
    {
        SqlMetadataStore database = await OpenAsync(url);
        (await _rig.RefusalAsync(database, Slow)).ShouldContain("not the one that owns");
        await (await _rig.StartAsync(database, Slow with { DatabaseMoved = true })).StopAsync();

        OwnerServer server = await _rig.StartAsync(database, Slow);
        await server.AppendAsync("b");
        (await server.ReadAsync()).ShouldBe(["0:a", "1:b"]);
    }
}
