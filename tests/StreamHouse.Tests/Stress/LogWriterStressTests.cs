using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Stress;

/// <summary>The writer's loop ends when no batch waits. A batch that arrives at that moment must be written all the same.</summary>
[Full]
public sealed class LogWriterStressTests : IDisposable
{
    private const int FileBytes = 1 << 20;
    private const int RoundsPerLog = 50;

    private static readonly NodeLogOptions Options = new() { FileBytes = FileBytes, FrameBytesMax = 4096 };

    private readonly ManualTimeProvider _time = new();
    private readonly BrokerMetrics _metrics = new();
    private readonly TwoThreads _threads = new();
    private readonly SharedBuffer _bytes = new BufferPool(1 << 20).Rent(64);
    private readonly InstantDevice _device = new();

    public void Dispose()
    {
        _threads.Dispose();
        _metrics.Dispose();
        _bytes.Release();
    }

    [Fact]
    public void Batches_that_arrive_while_the_loop_ends_are_written()
    {
        LogWriter writer = Open();
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            writer = i % RoundsPerLog == 0 ? Open() : writer;
            (Entry first, Entry second) = (NewEntry(), NewEntry());
            _threads.Run(() => writer.Append(first), () => writer.Append(second));
            (first.IsDurable && second.IsDurable).ShouldBeTrue($"round {i}: a batch waits, but the writer's loop has ended");
        }
    }

    [Fact]
    public void A_batch_that_arrives_with_the_proof_of_an_idle_log_is_written()
    {
        LogWriter writer = Open();
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            writer = i % RoundsPerLog == 0 ? Open() : writer;
            writer.Append(NewEntry());
            Entry entry = NewEntry();
            _threads.Run(() => writer.Append(entry), () => _time.Advance(Options.IdleSyncDelay));
            entry.IsDurable.ShouldBeTrue($"round {i}: a batch waits, but the writer's loop has ended");
        }
    }

    [Fact]
    public async Task A_batch_that_arrives_while_the_log_closes_is_written_and_the_log_closes()
    {
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            LogWriter writer = Open();
            Entry entry = NewEntry();
            Task closing = Task.CompletedTask;
            _threads.Run(() => writer.Append(entry), () => closing = writer.DisposeAsync().AsTask());
            await closing.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
            entry.IsDurable.ShouldBeTrue($"round {i}: the batch is not written");
        }
    }

    private LogWriter Open()
    {
        LogFileHeader header = new(Guid.Empty, Guid.Empty, 1, 1, 0, 0, FileBytes);
        LogSpace space = new([new LogFileInUse("1", _device, header, LogLayout.FirstFrameOffset)]);
        LogFileStore store = new(_device, Options, new NodeLogIdentity(Guid.Empty, Guid.Empty), new NoRandom());
        return new LogWriter(_device, Options, space, store, [], _time, _metrics);
    }

    private Entry NewEntry() => new() { Group = 1, Epoch = 1, BaseOffset = 0, Count = 1, Batch = new BufferSlice(_bytes, 0, 64) };

    private sealed class Entry : NodeLogEntry
    {
        private volatile bool _isDurable;

        public bool IsDurable => _isDurable;

        public override void OnDurable() => _isDurable = true;

        public override void OnFailed(Exception cause) => throw new InvalidOperationException("The log has failed.", cause);
    }
}
