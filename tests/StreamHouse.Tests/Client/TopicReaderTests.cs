using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Consumers;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

public sealed class TopicReaderTests
{
    private const string Topic = "orders";

    private readonly ManualTimeProvider _time = new();

    [Fact]
    public async Task Reader_ends_if_what_to_read_changes_while_it_is_disposed_of()
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        await engine.CreateTopicAsync(Topic);
        await using FaultyTransport network = new(new EngineTransport(engine.Broker, _time)) { IsDown = true };
        Admin admin = new(new RetryingCaller(network, new RetryOptions(), TimeSpan.FromSeconds(15), _time, new Random(1)));
        TopicReader reader = new(Topic, network, admin, new ConsumerOptions(), new PrefetchQueue(1000), _time, new Random(1), NullLogger.Instance);
        reader.Cursors.TrySeek(0, ConsumerStart.At(0), mayAdd: true);

        // The reader gets no response, and waits before it retries. It has a thread of its own, without the context of the test.
        Thread start = new(reader.Start);
        start.Start();
        start.Join();
        network.IsDown = false;
        Thread retry = new(() => _time.Advance(TimeSpan.FromSeconds(1)));
        Task disposed = Task.CompletedTask;

        reader.Cursors.Add(DisposeUnderLock(), ConsumerStart.Earliest);

        await disposed.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

        IEnumerable<int> DisposeUnderLock()
        {
            retry.Start();
            Eventually.True(() => retry.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            disposed = reader.DisposeAsync().AsTask();
            yield break;
        }
    }
}
