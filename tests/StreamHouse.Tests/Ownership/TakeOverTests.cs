using System.Text;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Storage.Metadata;
using static StreamHouse.Tests.Ownership.OwnerRig;

namespace StreamHouse.Tests.Ownership;

/// <summary>The start of a server whose database may not own the bucket. A changed identity stands for a restored dump.</summary>
public sealed class TakeOverTests
{
    private const string Move = "UPDATE cluster SET identity = '1/2/3'";

    [Fact]
    public async Task Refused_start_names_all_cases_and_writes_not_even_a_marker()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        (await BucketOwnership.InspectAsync(database, rig.Objects, Ct)).Standing.ShouldBe(OwnerStanding.NoCluster);
        await database.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
        await ExecuteAsync(database, Move);

        string refusal = await rig.RefusalAsync(database, Slow);

        foreach (string text in new[] { "1/2/3", "failover", "Broker:DatabaseMoved", "Broker:AcceptOldMetadata", "copy of the bucket" })
        {
            refusal.ShouldContain(text);
        }
        rig.Objects.Keys.ShouldBeEmpty();
        OwnershipReport report = await BucketOwnership.InspectAsync(database, rig.Objects, Ct);
        (report.Standing, report.MayStart).ShouldBe((OwnerStanding.OtherDatabase, false));
    }

    [Theory]
    [InlineData(Move, true)]
    [InlineData("UPDATE cluster SET identity = 'lost'", true)]
    [InlineData("UPDATE cluster SET identity = 'lost', lost_changes = 'It has gone back.'", false)]
    [InlineData("UPDATE cluster SET milestone = 1", false)]
    public async Task Check_and_start_accept_the_same_moves(string change, bool isMove)
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await StoppedAsync(rig);
        await ExecuteAsync(database, change);

        OwnershipReport report = await BucketOwnership.InspectAsync(database, rig.Objects, Ct);

        (report.MayTakeOver(Slow), report.MayTakeOver(Slow with { DatabaseMoved = true })).ShouldBe((false, isMove));
        report.Explanation.Contains("Put back the newest copy", StringComparison.Ordinal).ShouldBe(!isMove);
        await (isMove ? rig.StartAsync(database, Slow with { DatabaseMoved = true })
            : (Task)rig.RefusalAsync(database, Slow with { DatabaseMoved = true }));
    }

    [Fact]
    public async Task Owner_ignores_both_settings()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        await rig.StartAsync(database, Slow);

        await rig.StartAsync(database, Slow with { AcceptOldMetadata = true, DatabaseMoved = true }, "b");

        (await database.ReadMilestoneAsync(Ct)).ShouldBe(2);
        (await database.ListNodesAsync(Ct)).Count.ShouldBe(2);
    }

    [Fact]
    public async Task Only_the_last_server_of_a_clean_stop_says_that_the_fleet_has_stopped()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        (OwnerServer first, OwnerServer last) = (await rig.StartAsync(database, Slow), await rig.StartAsync(database, Slow, "b"));

        await first.StopAsync();
        Newest(rig).IsStopped.ShouldBeFalse();
        await last.StopAsync();
        Newest(rig).IsStopped.ShouldBeTrue();
    }

    [Fact]
    public async Task Server_that_joins_after_the_last_one_has_stopped_takes_that_back()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer last = await rig.StartAsync(database, Slow);
        bool wasStopped = false;

        await rig.StartAsync(database, Slow, "b", call =>
        {
            if (call == nameof(ISessionStore.RegisterSessionAsync))
            {
                Task.Run(last.StopAsync, Ct).GetAwaiter().GetResult();

                // The starting server checks the database already, so a later milestone may follow at once.
                wasStopped = rig.Milestones.Exists(key => Read(rig, key).IsStopped);
            }
        });

        wasStopped.ShouldBeTrue();
        await Eventually.TrueAsync(() => !Newest(rig).IsStopped);
    }

    // An upgrade begins the same quiet time as a failover. A copy of the database would take over at once behind either of these milestones.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Quiet_time_does_not_leave_a_stopped_or_old_milestone_as_the_newest(bool isStopped)
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer former = await rig.StartAsync(database, Slow);
        await (isStopped ? former.StopAsync() : former.KillAsync());
        rig.Objects.SetLastModified(rig.Milestones[^1], DateTimeOffset.UtcNow - TimeSpan.FromMinutes(isStopped ? 0 : 3));
        await ExecuteAsync(database, "UPDATE cluster SET identity = NULL");
        long before = Newest(rig).Number;

        await rig.StartAsync(database, Slow, "b");

        (Newest(rig).Number, Newest(rig).IsStopped).ShouldBe((before + 1, false));
    }

    // A server of 0.3.0 removes its session at a clean stop, but stores no milestone that says so.
    [Fact]
    public async Task Upgrade_after_a_clean_stop_stores_a_milestone_at_once_and_so_outdates_earlier_dumps()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        await (await rig.StartAsync(database, Slow)).KillAsync();
        await ExecuteAsync(database, "DELETE FROM sessions");
        await ExecuteAsync(database, "UPDATE cluster SET identity = NULL");

        await rig.StartAsync(database, Slow with { AcceptOldMetadata = true });

        Newest(rig).Number.ShouldBe(2);
    }

    // Upgraded servers may have run since the dump without storing a milestone. Live sessions show a rolling upgrade instead.
    [Theory]
    [InlineData("UPDATE sessions SET expires_at = 1", 1)]
    [InlineData("UPDATE sessions SET expires_at = NULL", 1)]
    [InlineData("UPDATE sessions SET expires_at = expires_at + 1", 0)]
    public async Task Dump_of_a_running_older_fleet_is_repaired_on_request(string sessions, long era)
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        await (await rig.StartAsync(database, Fast)).KillAsync();
        await ExecuteAsync(database, sessions);
        await ExecuteAsync(database, "UPDATE cluster SET identity = NULL");

        await rig.StartAsync(database, Fast with { AcceptOldMetadata = true }, "b");

        ((await database.ReadMilestoneAsync(Ct)) / OwnerState.EraLength).ShouldBe(era);
        rig.Log.All.Count(line => line.Contains("Repairing old metadata", StringComparison.Ordinal)).ShouldBe((int)era);
    }

    [Fact]
    public async Task Several_servers_take_over_once_and_without_a_wait_after_a_clean_stop()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await StoppedAsync(rig);
        await ExecuteAsync(database, Move);

        await Task.WhenAll(
            Enumerable.Range(0, 4).Select(i => Task.Run(() => rig.StartAsync(database, Slow with { DatabaseMoved = true }, $"s{i}"), Ct)));

        ((await database.ReadMilestoneAsync(Ct)) / OwnerState.EraLength).ShouldBe(1);
        rig.Log.All.Count(line => line.Contains("now owns", StringComparison.Ordinal)).ShouldBe(1);
        (await database.ListNodesAsync(Ct)).Count.ShouldBe(4);
    }

    [Fact]
    public async Task Old_milestone_needs_no_wait_by_the_stores_clock()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        await (await rig.StartAsync(database, Slow)).KillAsync();
        rig.Objects.SetLastModified(rig.Milestones[^1], DateTimeOffset.UtcNow - TimeSpan.FromMinutes(4));
        await ExecuteAsync(database, Move);

        await rig.StartAsync(database, Slow with { DatabaseMoved = true });

        Newest(rig).Number.ShouldBe(OwnerState.EraLength + 1);
    }

    [Fact]
    public async Task Crashed_take_over_continues_without_a_wait_but_a_copy_of_its_files_does_not()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await StoppedAsync(rig);
        await ExecuteAsync(database, "UPDATE cluster SET milestone = 1");
        await Should.ThrowAsync<MetadataUnavailableException>(() => rig.StartAsync(database, Slow with { AcceptOldMetadata = true }, onCall: call =>
        {
            if (call == nameof(IOwnerStore.FinishTakeOverAsync))
            {
                throw new MetadataUnavailableException("the process dies, says the test");
            }
        }));
        EraClaim claim = Newest(rig).Claim.ShouldNotBeNull();

        await ExecuteAsync(database, "UPDATE cluster SET take_over = NULL");
        (await rig.RefusalAsync(database, Slow)).ShouldContain("older copy");
        await ExecuteAsync(database, $"UPDATE cluster SET take_over = '{claim.TakeOverId:D}'");
        (await BucketOwnership.InspectAsync(database, rig.Objects, Ct)).MayTakeOver(Slow).ShouldBeTrue();
        rig.Log.Clear();
        OwnerServer server = await rig.StartAsync(database, Slow);

        rig.Log.All.ShouldContain(line => line.Contains("Repairing old metadata", StringComparison.Ordinal));
        Newest(rig).Number.ShouldBe(OwnerState.EraLength + 1);
        (await server.ReadAsync()).ShouldBe(["0:a"]);
    }

    [Fact]
    public async Task Move_is_refused_if_the_bucket_has_a_later_milestone_behind_many_others()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await StoppedAsync(rig);
        await ExecuteAsync(database, Move);
        string prefix = rig.Milestones[0][..^25];
        for (int i = 0; i < 1500; i++)
        {
            rig.Objects[$"{prefix}{2:D20}.json.{i}"] = [];
        }
        rig.Objects[$"{prefix}{3:D20}.json"] = [];

        (await rig.RefusalAsync(database, Slow with { DatabaseMoved = true })).ShouldContain($"{3:D20}.json");
    }

    [Fact]
    public void Milestones_have_a_fixed_format_and_older_ones_count_as_running()
    {
        const string Golden = """
            {"version":2,"milestone":1000000000,"intervalMs":5000,"writer":"00000000-0000-4000-8000-000000000001","stopped":true,
            "claim":{"database":"7/8/9","takeOver":"00000000-0000-4000-8000-000000000002","repairs":true}}
            """;
        byte[] golden = Encoding.UTF8.GetBytes(Golden.ReplaceLineEndings(""));
        Milestone milestone = new(OwnerState.EraLength, TimeSpan.FromSeconds(5), new Guid("00000000-0000-4000-8000-000000000001"))
        {
            IsStopped = true, Claim = new EraClaim("7/8/9", new Guid("00000000-0000-4000-8000-000000000002"), Repairs: true),
        };

        milestone.Encode().ToArray().ShouldBe(golden);
        Milestone.Parse(OwnerState.EraLength, golden).ShouldBe(milestone);
        foreach (string other in new[] { """{"version":1,"milestone":7}""", """{"version":2,"stopped":true}""", "[]", "" })
        {
            Milestone.Parse(7, Encoding.UTF8.GetBytes(other)).ShouldBe(new Milestone(7, TimeSpan.FromMinutes(1), Guid.Empty));
        }
    }

    [Theory]
    [InlineData(5, "5/6/7", true)]
    [InlineData(5, "0/6/7", true)]
    [InlineData(0, "5/6/7", true)]
    [InlineData(5, "4/6/7", false)]
    [InlineData(0, "5/16/7", false)]
    [InlineData(0, "5/6/8", false)]
    [InlineData(0, OwnerState.Lost, false)]
    public void System_identifier_counts_only_if_both_sides_have_one(long installation, string stored, bool matches) =>
        new DatabaseIdentity(installation, 6, 7).Matches(stored).ShouldBe(matches);

    private static Milestone Newest(OwnerRig rig) => Read(rig, rig.Milestones[^1]);

    private static Milestone Read(OwnerRig rig, string key) =>
        Milestone.Parse(long.Parse(key[^25..^5], System.Globalization.CultureInfo.InvariantCulture), rig.Objects[key]);

    private static async Task<SqlMetadataStore> StoppedAsync(OwnerRig rig)
    {
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer server = await rig.StartAsync(database, Slow);
        await server.AppendAsync("a");
        await server.StopAsync();
        return database;
    }
}
