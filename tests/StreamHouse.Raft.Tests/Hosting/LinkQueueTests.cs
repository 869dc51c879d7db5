using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class LinkQueueTests
{
    private static readonly Entry[] Large = [Entry.Create(1, 1, EntryKind.Command, new byte[100_000])];

    [Fact]
    public async Task Items_of_many_threads_arrive_once_and_in_order_in_small_frames()
    {
        (long[] last, int faults) = (new long[4], 0);
        LinkQueue queue = new(long.MaxValue, async frame =>
        {
            await Task.Yield();
            faults += frame.Length > 400_000 || BitConverter.ToInt32(frame.Span) != frame.Length - 4 ? 1 : 0;
            for (FrameReader reader = new(frame.Span[4..]); reader.RemainingBytes > 0;)
            {
                reader.ReadKind();
                faults += ++last[reader.ReadNumber()] == reader.ReadMessage().Sequence ? 0 : 1;
            }
        }, _ => throw new NotSupportedException(), () => faults++);

        await Task.WhenAll(Enumerable.Range(0, last.Length).Select(group => Task.Run(() =>
        {
            for (int i = 1; i <= 2000; i++)
            {
                queue.TryAdd(new OutgoingMessage(group, new() { Sequence = i, Entries = i % 50 == 0 ? Large : [] })).ShouldBeTrue();
                queue.Flush();
            }
        })));

        await Eventually.TrueAsync(() => last.Sum() == 8000, "all items have arrived");
        faults.ShouldBe(0);
    }

    [Fact]
    public async Task Stuck_connection_takes_items_up_to_the_limit_and_a_failed_one_is_aborted()
    {
        (TaskCompletionSource sent, TaskCompletionSource aborted) = (new(), new());
        LinkQueue queue = new(1_000_000, _ => new(sent.Task), _ => sent.Task, aborted.SetResult);
        queue.TryAdd(new OutgoingNudge(1));
        queue.Flush();

        Enumerable.Range(0, 20).Count(_ => queue.TryAdd(new OutgoingMessage(1, new() { Entries = Large }))).ShouldBe(10);

        sent.SetException(new IOException("The connection is reset."));
        await aborted.Task.WaitAsync(Eventually.Limit);
    }
}
