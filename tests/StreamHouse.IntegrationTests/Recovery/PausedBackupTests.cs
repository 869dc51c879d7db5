using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Objects;
using StreamHouse.Testing;
using StreamHouse.Tests.Engine;

namespace StreamHouse.IntegrationTests.Recovery;

public sealed class PausedBackupTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_run_that_stands_still_before_its_index_until_its_lock_expires_fails_and_leaves_the_earlier_backup(bool isNew)
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        string first = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync("produce orders later");
        await rig.TimeOfAsync();
        await rig.Servers.StopAllAsync();
        using FolderObjectStore source = FolderObjectStore.OpenForReading(new() { Path = rig.PathOf("a", "objects") });
        using FolderObjectStore folder = new(new FolderStoreOptions { Path = rig.Vault });
        Vault found = await Vault.OpenAsync(folder, ct);
        CheckpointName name = (await (isNew ? CheckpointFiles.Of(source, found.ClusterId) : found.Files).ListAsync(ct))[^1];
        TestClock clock = new();
        Vault vault = new(Pausing(folder, found.Files.IndexKey($"{name}"), PauseAsync), found.ClusterId);
        BackupRun run = new(source, vault, _ => Task.CompletedTask, new RecoveryContext(clock, new SystemRandomSource()));

        Exception? failure = await Record.ExceptionAsync(() => run.RunAsync(name, ct));

        (await rig.TimeOfAsync($"backup verify --from {rig.Vault} --deep")).ShouldBe(first);
        failure.ShouldBeOfType<BrokerException>().Code.ShouldBe(BrokerErrorCode.TimedOut);

        Task PauseAsync()
        {
            TimeSpan pause = TimeSpan.FromMinutes(11);
            clock.Advance(pause);
            File.SetLastWriteTimeUtc(RecoveryRig.FilesIn(rig.Vault, "copy-*.json").Single(), DateTime.UtcNow - pause);
            return rig.RunAsync($"backup prune --from {rig.Vault} --keep 1");
        }
    }

    [Fact]
    public async Task A_slow_run_does_not_pass_for_later_than_the_run_that_has_overtaken_it()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await rig.TimeOfAsync($"backup create --to {rig.Vault}");
        await rig.RunAsync("produce orders later");
        await rig.TimeOfAsync();
        using FolderObjectStore source = FolderObjectStore.OpenForReading(new() { Path = rig.PathOf("a", "objects") });
        using FolderObjectStore folder = new(new FolderStoreOptions { Path = rig.Vault });
        Vault found = await Vault.OpenAsync(folder, ct);
        CheckpointName name = (await CheckpointFiles.Of(source, found.ClusterId).ListAsync(ct))[^1];
        string? newest = null;
        Vault vault = new(Pausing(folder, found.Files.PartKey($"{name}", 0), OvertakeAsync), found.ClusterId);

        await new BackupRun(source, vault, _ => Task.CompletedTask, new RecoveryContext(new TestClock(), new SystemRandomSource())).RunAsync(name, ct);

        (await rig.TimeOfAsync($"backup verify --from {rig.Vault}")).ShouldBe(newest);

        async Task OvertakeAsync() => newest = await rig.TimeOfAsync($"backup create --to {rig.Vault}");
    }

    private static FaultyObjectStore Pausing(IObjectStore below, string pausedKey, Func<Task> pause) =>
        new(below) { InFlight = key => key == pausedKey ? pause() : Task.CompletedTask };
}
