using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Engine;

public sealed class CheckpointExpiryTests
{
    [Fact]
    public void A_long_window_keeps_each_recent_checkpoint_one_in_ten_of_the_older_and_those_of_deleted_topics()
    {
        List<Hold> kept = [];
        for (int minute = 0; minute <= 100; minute++)
        {
            DateTimeOffset now = DateTimeOffset.UnixEpoch.AddMinutes(minute);
            kept.Add(new Hold(HoldKind.Checkpoint, minute, IsStale: false, new("", now, 0, 0), null, KeepsDeleted: minute == 73));
            List<long> unneeded = CheckpointExpiry.FindUnneeded(kept, now, TimeSpan.FromMinutes(55));
            kept.RemoveAll(hold => unneeded.Contains(hold.Number));
        }

        kept.Select(hold => (int)hold.Number).ShouldBe([40, 50, 60, 70, 73, 83, .. Enumerable.Range(90, 11)]);
    }

    [Fact]
    public async Task The_hold_of_a_killed_writer_ends_with_the_window_of_the_next_checkpoint()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Recovery = new() { Window = TimeSpan.FromSeconds(1) } });
        rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)rig.Store).Executor.ReadAsync(work, ct), null, TimeProvider.System);
        long killed = 0;
        await rig.RestartAsync(async () => killed = await rig.Store.BeginCheckpointAsync(Guid.NewGuid(), Ct));

        await Eventually.TrueAsync(async () =>
        {
            await rig.Broker.Recovery!.CreateCheckpointAsync(Ct);
            return (await rig.Store.ReadRecoveryAsync(withChanges: false, Ct)).Holds.Min(hold => hold.Number) > killed;
        });
    }
}
