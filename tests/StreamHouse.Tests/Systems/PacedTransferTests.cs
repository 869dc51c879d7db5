using StreamHouse.Hosting.Clusters;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Storage.Files;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Systems;

/// <summary>Uploads take turns with the node log on its disk.</summary>
public sealed class PacedTransferTests
{
    private const int FullStep = 1 << 20;

    private readonly ManualTimeProvider _clock = new();

    [Theory]
    [InlineData(4 << 10, 1, 128, true)]
    [InlineData(16 << 10, 3, 128, true)]
    [InlineData(16 << 10, 900, 128, true)]
    [InlineData(100 << 10, 1, 128, false)]
    [InlineData(500 << 10, 1, 600, false)]
    [InlineData(1 << 20, 1, 1024, false)]
    public void Steps_stay_ahead_of_the_log_and_are_short_only_while_it_is_in_use(int frame, int everyMs, int stepKib, bool syncsItself)
    {
        DiskTurns turns = new(_clock);
        PacedTransfer transfer = new(turns);
        for (int i = 0; i < 10; i++)
        {
            _clock.Advance(TimeSpan.FromMilliseconds(everyMs));
            turns.NoteSync(frame);
            transfer.WaitForTurn(transfer.NextStep(FullStep));
        }

        (transfer.NextStep(FullStep), transfer.HasIdleDisk).ShouldBe((stepKib << 10, syncsItself));

        _clock.Advance(TimeSpan.FromSeconds(1));
        transfer.WaitForTurn(FullStep);
        (transfer.NextStep(FullStep), transfer.HasIdleDisk).ShouldBe((FullStep, false));
    }

    [Fact]
    public void Steps_grow_with_a_fast_intake_of_small_frames_and_shrink_after_it()
    {
        DiskTurns turns = new(_clock);
        foreach ((int frameKib, int stepKib) in new[] { (16, 128), (100, 600), (500, 1024), (4, 128) })
        {
            for (int i = 0; i < 100; i++)
            {
                _clock.Advance(TimeSpan.FromMilliseconds(1));
                turns.NoteSync(frameKib << 10);
            }
            new PacedTransfer(turns).NextStep(FullStep).ShouldBe(stepKib << 10);
        }
    }

    [Fact]
    public void Objects_take_full_steps_while_appends_wait_for_them()
    {
        DiskTurns turns = new(_clock) { AreUploadsAwaited = () => true };
        turns.NoteSync(4 << 10);

        new PacedTransfer(turns).NextStep(FullStep).ShouldBe(FullStep);
    }

    [Theory]
    [InlineData(64 << 10, 0)]
    [InlineData(1, 1)]
    public async Task Step_begins_with_the_sync_that_brings_enough_bytes_or_follows_a_pause(int bytes, int pauseMs)
    {
        DiskTurns turns = new(_clock) { PauseMax = TimeSpan.FromHours(1) };
        turns.NoteSync(0);
        Thread step = new(() => turns.WaitForTurn(64 << 10)) { IsBackground = true };
        step.Start();
        await Eventually.TrueAsync(() => step.ThreadState.HasFlag(ThreadState.WaitSleepJoin));

        turns.NoteSync(1);
        _clock.Advance(TimeSpan.FromMilliseconds(pauseMs));
        step.Join(TimeSpan.FromMilliseconds(20)).ShouldBeFalse();

        turns.NoteSync(bytes);
        step.Join(Eventually.Limit).ShouldBeTrue();
    }

    [Fact]
    public void Log_of_the_replicas_paces_transfers_once_it_has_synced()
    {
        DiskTurns turns = new(_clock);
        using PacingLog log = new(new CallingLog(() => turns.IsPacing.ShouldBeFalse()), turns);

        log.Write([new(1, LogRecordKind.Entry, 1, 1, 0, new byte[100]), new(2, LogRecordKind.Entry, 1, 1, 0, new byte[20])]);

        (turns.IsPacing, turns.LoggedBytes).ShouldBe((true, 120));
    }

    [Fact]
    public async Task Transfers_on_several_threads_end_beside_a_log_that_stops_syncing()
    {
        DiskTurns turns = new(_clock);
        turns.NoteSync(0);

        await Task.WhenAll(Start(Transfer), Start(Transfer), Start(Log)).WaitAsync(Eventually.Limit);

        turns.LoggedBytes.ShouldBe(1000 * 4096);

        static Task Start(Action work) => Task.Factory.StartNew(work, default, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Log()
        {
            for (int i = 0; i < 1000; i++, Thread.Yield())
            {
                turns.NoteSync(4096);
            }
        }

        void Transfer()
        {
            PacedTransfer transfer = new(turns);
            for (int i = 0; i < 50; i++)
            {
                transfer.WaitForTurn(transfer.NextStep(FullStep));
            }
        }
    }

    private sealed class CallingLog(Action onWrite) : IRaftLog
    {
        public IReadOnlyCollection<StoredGroup> Recover() => [];

        public void Write(ReadOnlySpan<LogRecord> records) => onWrite();

        public void Dispose()
        {
        }
    }
}
