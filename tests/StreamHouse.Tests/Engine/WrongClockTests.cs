using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Wrong clocks on one server and in a fleet. The simulation has those of a cluster.</summary>
public sealed class WrongClockTests
{
    private static readonly TimeSpan Month = TimeSpan.FromDays(30);
    private static readonly LifecycleOptions Often = new() { RetentionInterval = TimeSpan.FromSeconds(1), MilestoneInterval = TimeSpan.FromSeconds(1) };

    [Theory]
    [InlineData(30 * 24, 0)]
    [InlineData(0, 20)]
    public void Restarts_do_not_make_a_suspected_time_trusted(int hoursWhileStopped, int hoursWhileRunning) => OneThread.Simulate(async () =>
    {
        ManualTimeProvider clock = OneThread.Clock!;
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Lifecycle = Often });
        rig.Stored.Clock = clock;
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object, ("retention.ms", "36000000"));
        await rig.Append(topic, EngineRig.Batch(["kept"], timestamp: clock.GetUtcNow().ToUnixTimeMilliseconds()));
        clock.JumpWallClock(TimeSpan.FromHours(hoursWhileRunning));
        await OneThread.PassAsync(2000);

        foreach (int hours in (int[])[hoursWhileStopped, 0, 0])
        {
            await rig.RestartAsync(() =>
            {
                clock.JumpWallClock(TimeSpan.FromHours(hours));
                return Task.CompletedTask;
            });
            await OneThread.PassAsync(2000);
            rig.Status(topic).LogStartOffset.ShouldBe(0);
        }

        clock.JumpWallClock(-TimeSpan.FromHours(hoursWhileStopped + hoursWhileRunning));
        await rig.Broker.TopicAdmin.SetConfigAsync(topic.Id, topic.Config.With("retention.ms", "1000"), Ct);
        await OneThread.PassAsync(2000);
        rig.Status(topic).LogStartOffset.ShouldBe(1);
    });

    [Fact]
    public void A_checkpoint_of_a_clock_that_was_ahead_can_be_chosen()
    {
        DateTimeOffset now = new ManualTimeProvider().GetUtcNow();
        List<CheckpointName> names = [new(1, now.AddMinutes(-2), "0123abcd"), new(2, now + Month, "0123abcd"), new(3, now, "0123abcd")];

        names.ShouldAllBe(name => CheckpointRequests.Choose(names, name.TakenAt, now) == name);
        Should.Throw<BrokerException>(() => CheckpointRequests.Choose(names, now.AddHours(2), now)).Message
            .ShouldContain(CheckpointName.Format(now + Month));
    }

    // A record without a timestamp expires by the time of its commit.
    [Theory]
    [InlineData(30 * 24)]
    [InlineData(20)]
    public void Records_that_are_written_under_a_clock_that_is_behind_outlive_its_correction(int hours) => OneThread.Simulate(async () =>
    {
        ManualTimeProvider clock = OneThread.Clock!;
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Lifecycle = Often });
        TopicDescription topic = await rig.CreateTopicAsync("t", 1, Durability.Object, ("retention.ms", "36000000"));
        await RestartAsync(-hours);

        await rig.Append(topic, EngineRig.Batch(["no time"], timestamp: -1));
        await RestartAsync(hours);

        await OneThread.PassAsync(2000);
        (await rig.ReadAllAsync(topic)).ShouldBe(["0:no time"]);

        Task RestartAsync(int jump) => rig.RestartAsync(() =>
        {
            clock.JumpWallClock(TimeSpan.FromHours(jump));
            return Task.CompletedTask;
        });
    });

    [Fact]
    public async Task A_clock_that_is_behind_for_a_moment_takes_no_object_from_a_checkpoint()
    {
        ManualTimeProvider clock = new();
        await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(clock, Ct);
        await store.BeginCheckpointAsync(Guid.NewGuid(), Ct);

        clock.JumpWallClock(-Month);
        await store.TombstoneAsync(Guid.NewGuid(), "released", 1, Ct);
        clock.JumpWallClock(Month);

        (await store.ListPendingDeletesAsync(TimeSpan.Zero, 10, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_clock_that_was_ahead_neither_keeps_released_objects_nor_hides_the_age_of_backups()
    {
        ManualTimeProvider clock = new();
        await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(clock, Ct);
        clock.JumpWallClock(Month);
        long first = await BackUpAsync();
        await store.TombstoneAsync(Guid.NewGuid(), "released", 1, Ct);
        clock.JumpWallClock(-Month);
        await store.RetireCheckpointsAsync([], Ct);
        (await store.ListPendingDeletesAsync(TimeSpan.Zero, 10, Ct)).ShouldBeEmpty();

        clock.Advance(TimeSpan.FromHours(1));
        await BackUpAsync();
        await store.RetireCheckpointsAsync([first], Ct);
        await store.ForgetCheckpointsAsync([first], Ct);

        RecoveryState state = await store.ReadRecoveryAsync(withChanges: false, Ct);
        (state.BackupAt, (await store.ListPendingDeletesAsync(TimeSpan.Zero, 10, Ct)).Count).ShouldBe((state.Now, 1));

        async Task<long> BackUpAsync()
        {
            (Guid hold, Guid pin) = (Guid.NewGuid(), Guid.NewGuid());
            long number = await store.BeginCheckpointAsync(hold, Ct);
            await store.CompleteCheckpointAsync(hold, new("name", clock.GetUtcNow(), 0, 0), new("", "", ""), 0, Ct);
            await store.PinCheckpointAsync(pin, HoldKind.Backup, number, Ct);
            await store.ReleaseHoldAsync(pin, isBackedUp: true, Ct);
            return number;
        }
    }

    [Fact]
    public void A_clock_that_has_gone_back_stamps_nothing_with_a_past_time()
    {
        ManualTimeProvider machine = new();
        TrustedClock clock = new(machine);
        DateTimeOffset right = machine.GetUtcNow();

        machine.JumpWallClock(-Month);

        (clock.GetUtcNow(), clock.Bound(right - Month).Later, clock.ReadForExpiry()).ShouldBe((right, right, null));
        machine.Advance(WallClockWatch.SettleTime);
        clock.GetUtcNow().ShouldBe(machine.GetUtcNow());
    }

    [Theory]
    [InlineData(30, 0, 0)]
    [InlineData(-30, 0, 0)]
    [InlineData(0, 30, 0)]
    [InlineData(0, -30, 0)]
    [InlineData(0, 0, 30)]
    [InlineData(0, 0, -30)]
    public void One_of_the_three_clocks_of_a_fleet_neither_expires_early_nor_stamps_too_old(int server, int database, int bucket)
    {
        ManualTimeProvider machine = new();
        DateTimeOffset right = machine.GetUtcNow();
        machine.JumpWallClock(TimeSpan.FromDays(server));
        StoreClocks stores = new(machine);
        TrustedClock clock = new(machine) { Majority = stores.ReadMajority };
        clock.ReadForExpiry().ShouldBeNull();

        stores.Database.Hear(right.AddDays(database));
        stores.Bucket.Hear(right.AddDays(bucket));

        (clock.ReadForExpiry(), clock.GetUtcNow()).ShouldBe((right.AddDays(Math.Min(server, 0)), right.AddDays(Math.Max(server, 0))));
        clock.Bound(right.AddDays(database)).ShouldBe((right.AddDays(Math.Min(server + database, 0)), right.AddDays(Math.Max(database, 0))));
    }

    [Theory]
    [InlineData(-30, 0, null)]
    [InlineData(-30, 0, -10)]
    [InlineData(30, 0, null)]
    [InlineData(0, 30, null)]
    [InlineData(0, -30, null)]
    public void A_fleet_without_a_recent_milestone_neither_expires_early_nor_stamps_too_old(int server, int database, int? milestone)
    {
        ManualTimeProvider machine = new();
        DateTimeOffset right = machine.GetUtcNow();
        machine.JumpWallClock(TimeSpan.FromDays(server));
        StoreClocks stores = new(machine);
        TrustedClock clock = new(machine) { Majority = stores.ReadMajority };

        stores.Database.Hear(right.AddDays(database));
        stores.Bucket.Hear(milestone is { } days ? right.AddDays(days) : null);

        (clock.ReadForExpiry(), clock.GetUtcNow()).ShouldBe((right.AddDays(Math.Min(server, database)), right.AddDays(Math.Max(server, database))));
    }

    [Theory]
    [InlineData(30)]
    [InlineData(-30)]
    public async Task A_backup_with_a_wrong_time_keeps_its_place(int days)
    {
        ManualTimeProvider clock = new();
        HookedObjectStore store = new() { Clock = clock };
        CheckpointFiles files = new(store, "backups/");
        List<CheckpointName> made = [];
        foreach ((long number, int error) in ((long, int)[])[(1, 0), (2, days), (3, 0), (1_000_000_001, 0)])
        {
            clock.Advance(TimeSpan.FromDays(1));
            made.Add(new(number, clock.GetUtcNow().AddDays(error), "0123abcd"));
            await store.PutAsync(files.IndexKey($"{made[^1]}"), ["{}"u8.ToArray()], Ct);
        }

        (await files.ListByAgeAsync(Ct)).ShouldBe(made);
        made.ShouldAllBe(name => CheckpointName.Choose(made, name.TakenAt) == name);
    }
}
