using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Ownership;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Ownership.OwnerRig;

namespace StreamHouse.Tests.Ownership;

/// <summary>The database or the bucket changes under running servers.</summary>
public sealed class RunningOwnerTests
{
    [Theory]
    [InlineData("UPDATE cluster SET identity = '1/2/3'", "not the one that owns", false)]
    [InlineData("UPDATE cluster SET milestone = 0", "gone back from milestone", true)]
    [InlineData("UPDATE partition_leases SET end_offset = 0", "had committed it up to 1", true)]
    public async Task Failed_check_stops_all_servers_and_their_restart(string change, string cause, bool hasLostChanges)
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer leader = await rig.StartAsync(database, Slow);
        await leader.AppendAsync("a");
        OwnerServer other = await rig.StartAsync(database, Slow, "b");

        await ExecuteAsync(database, change);

        Exception[] failures = [await leader.FailureAsync(), await other.FailureAsync()];
        failures.ShouldAllBe(e => e is OwnershipLostException);
        failures.ShouldContain(e => e.Message.Contains(cause, StringComparison.Ordinal));
        OwnerState state = (await database.ReadOwnerAsync(null, Ct))!;
        (state.StoredIdentity, state.LostChanges is not null).ShouldBe((OwnerState.Lost, hasLostChanges));
        await rig.RefusalAsync(database, Slow);
    }

    [Fact]
    public async Task Server_that_distrusts_its_database_looks_for_lost_commits_before_it_exits()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer server = await rig.StartAsync(database, Slow);
        await server.AppendAsync("a");
        server.Metadata.OnCall = call => _ = call == nameof(IOwnerStore.ReadOwnerAsync) ? throw new MetadataUnavailableException("away") : 0;
        await ExecuteAsync(database, "UPDATE partition_leases SET end_offset = 0");

        server.Metadata.Failing.SetResult(new MetadataUnavailableException("a failover, says the test"));

        (await server.FailureAsync()).ShouldBeOfType<OwnershipLostException>();
        (await database.ReadOwnerAsync(null, Ct))!.StoredIdentity.ShouldBe(OwnerState.Lost);
    }

    [Fact]
    public async Task Server_of_an_earlier_era_exits_without_stopping_its_successors()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer former = await rig.StartAsync(database, Slow);

        await ExecuteAsync(database, $"UPDATE cluster SET milestone = {OwnerState.EraLength}");

        (await former.FailureAsync()).Message.ShouldContain("has taken over");
        (await BucketOwnership.InspectAsync(database, rig.Objects, Ct)).Standing.ShouldBe(OwnerStanding.Owner);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(50)]
    public async Task Server_that_reaches_the_database_of_another_cluster_exits_without_stopping_that_cluster(long milestone)
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer stray = await rig.StartAsync(database, Slow);
        Guid other = Guid.NewGuid();

        await ExecuteAsync(database, $"UPDATE cluster SET id = '{other:D}', milestone = {milestone}");

        (await stray.FailureAsync()).Message.ShouldContain($"belongs to cluster {other}");
        OwnerState state = (await database.ReadOwnerAsync(null, Ct))!;
        (state.IsSameDatabase, state.LostChanges).ShouldBe((true, null));
    }

    [Fact]
    public async Task Milestone_that_another_database_stores_after_the_listing_stops_the_server()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        OwnerServer server = await rig.StartAsync(database, Fast);

        server.Metadata.OnCall = call =>
        {
            if (call == nameof(IClusterStore.RaiseMilestoneAsync))
            {
                long next = database.ReadMilestoneAsync(CancellationToken.None).Result + 1;
                rig.Objects[SegmentKeys.Milestone(server.Broker.Server.Status.ClusterId, next)] = "{}"u8.ToArray();
            }
        };

        (await server.FailureAsync()).Message.ShouldContain("Another database has stored");
    }

    [Fact]
    public async Task Upgraded_database_starts_without_a_setting_but_lets_a_live_fleet_show_itself_first()
    {
        await using OwnerRig rig = new();
        SqlMetadataStore database = await rig.NewDatabaseAsync();
        await (await rig.StartAsync(database, Slow)).KillAsync();
        await ExecuteAsync(database, "UPDATE cluster SET identity = NULL, timeline = 0");

        OwnerServer upgraded = await rig.StartAsync(database, Fast with { AcceptOldMetadata = true });
        (await upgraded.AppendAsync("a")).ShouldBe(0);
        rig.Milestones.Count.ShouldBe(1);

        // The database was a dump of the older version, whose fleet still runs.
        rig.Objects[SegmentKeys.Milestone(upgraded.Broker.Server.Status.ClusterId, 2)] = """{"version":1,"milestone":2}"""u8.ToArray();
        (await upgraded.FailureAsync()).Message.ShouldContain("older copy");
    }

    [Fact]
    public void Emptied_bucket_shows_in_health_and_log_within_a_minute() => OneThread.Simulate(async () =>
    {
        (ManualTimeProvider clock, LogLines log) = (OneThread.Clock!, new());
        await using EngineRig rig = await EngineRig.StartAsync(clock: clock, loggers: log);
        string marker = SegmentKeys.Marker(rig.Broker.Server.Status.ClusterId);
        byte[] content = rig.Stored[marker];
        foreach (string key in rig.Stored.Keys)
        {
            await rig.Stored.DeleteAsync(key, Ct);
        }

        clock.Advance(TimeSpan.FromSeconds(30));
        await OneThread.IdleAsync();
        log.All.ShouldContain(
            line => line.StartsWith("Error: ", StringComparison.Ordinal) && line.Contains("emptied", StringComparison.Ordinal));
        HealthReport report = await rig.Broker.Server.CheckHealthAsync(Ct);
        report.State.ShouldNotBe(HealthState.Ready);
        report.Checks.Single(check => check.Name == "objectStore").Error.ShouldNotBeNull().ShouldContain(marker);

        rig.Stored[marker] = content;
        await OneThread.UntilAsync(async () =>
        {
            clock.Advance(TimeSpan.FromSeconds(30));
            return (await rig.Broker.Server.CheckHealthAsync(Ct)).State == HealthState.Ready;
        });
    });
}
