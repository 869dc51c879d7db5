using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Consumers;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

public sealed class TopicReaderTests
{
    private const string Topic = "orders";

    private readonly ManualTimeProvider _time = new();

    [Fact]
    public async Task Reader_ends_if_what_to_read_changes_while_it_is_disposed_of()
    {
        await using FakeCluster cluster = new() { IsDown = true, Topics = { [Topic] = 1 } };
        Admin admin = new(new RetryingCaller(cluster, new RetryOptions(), TimeSpan.FromSeconds(15), _time, new Random(1)));
        TopicReader reader = new(Topic, cluster, admin, new ConsumerOptions(), new PrefetchQueue(1000), _time, new Random(1), NullLogger.Instance);
        reader.Cursors.TrySeek(0, ConsumerStart.At(0), mayAdd: true);

        // The reader gets no response, and waits before it retries. It has a thread of its own, without the context of the test.
        Thread start = new(reader.Start);
        start.Start();
        start.Join();
        cluster.IsDown = false;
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
