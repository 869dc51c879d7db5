using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.Client.Handlers;

namespace StreamHouse.Testing.Reading;

/// <summary>Waits until the consumers and queues of a host have nothing to do.</summary>
internal static class HandlerWait
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    public static async Task RunAsync(IServiceProvider services, TimeSpan timeout, CancellationToken ct)
    {
        IHostedService[] workers = [.. services.GetServices<IHostedService>().Where(service => service is HandlerService or QueueWorker)];
        if (workers.Length == 0)
        {
            throw new InvalidOperationException("These services have no handler. Pass those of the host that calls AddConsumer or AddQueue.");
        }
        long began = Stopwatch.GetTimestamp();

        // A handler can write to a topic that was checked before. So two rounds in a row must find the same ends.
        for (long before = -1; ; await Task.Delay(Interval, ct).ConfigureAwait(false))
        {
            (long ends, List<string> busy) = (0, []);
            foreach (IHostedService worker in workers)
            {
                ends += await (worker is QueueWorker queue ? CheckAsync(queue, busy, ct) : CheckAsync((HandlerService)worker, busy, ct))
                    .ConfigureAwait(false);
            }
            if (busy.Count == 0 && ends == before)
            {
                return;
            }
            before = busy.Count == 0 ? ends : -1;
            if (busy.Count > 0 && timeout != Timeout.InfiniteTimeSpan && Stopwatch.GetElapsedTime(began) >= timeout)
            {
                throw new TimeoutException($"The handlers are not done after {timeout.TotalSeconds:0.###} s. {string.Join(' ', busy)}");
            }
        }
    }

    // Returns the sum of the end offsets.
    private static async Task<long> CheckAsync(QueueWorker worker, List<string> busy, CancellationToken ct)
    {
        (StreamHouseClient client, string topic, string group) = (worker.Pipeline.Client, worker.Pipeline.Handlers.Topic, worker.Pipeline.Handlers.Group);
        bool hadRetries = worker.HasRetries;
        if (await client.Queues.ListAsync(topic, group, ct).ConfigureAwait(false) is not [var queue])
        {
            long records = (await ListAsync(client, topic, OffsetSpec.Latest, ct).ConfigureAwait(false)).Sum(end => end.Offset);
            Report(busy, worker.Pipeline, topic, records);
            return records;
        }
        if (queue.Counts.Waiting > 0)
        {
            queue = await CountAnewAsync(client, queue, ct).ConfigureAwait(false);
        }

        // Without retries, the waiting records are scheduled ones.
        Report(busy, worker.Pipeline, topic, queue.Counts.Lag - (hadRetries || worker.HasRetries ? 0 : queue.Counts.Waiting));
        return queue.Partitions.Sum(partition => partition.EndOffset);
    }

    // The counts are those of the last stored state. There a record still waits if the clock has just moved, or a worker is just taking it.
    // A redrive of an offset that no record has changes nothing, but returns only when the present state is stored.
    private static async Task<QueueInfo> CountAnewAsync(StreamHouseClient client, QueueInfo queue, CancellationToken ct)
    {
        foreach (int partition in queue.Partitions.Where(part => part.Counts.Waiting > 0).Select(part => part.Partition))
        {
            await client.Queues.RedriveAsync(queue.Topic, queue.Group, partition, firstOffset: long.MaxValue - 1, ct: ct).ConfigureAwait(false);
        }
        return await client.Queues.DescribeAsync(queue.Topic, queue.Group, ct).ConfigureAwait(false);
    }

    private static async Task<long> CheckAsync(HandlerService worker, List<string> busy, CancellationToken ct)
    {
        (StreamHouseClient client, HandlerSet handlers, long sum) = (worker.Pipeline.Client, worker.Pipeline.Handlers, 0);
        foreach (string topic in (string[])[handlers.Topic, Redrives.TopicOf(handlers.Topic, handlers.Group)])
        {
            IReadOnlyList<OffsetInfo> ends = await ListAsync(client, topic, OffsetSpec.Latest, ct).ConfigureAwait(false);
            if (ends.Count > 0)
            {
                IReadOnlyList<OffsetInfo> starts = await ListAsync(client, topic, OffsetSpec.Earliest, ct).ConfigureAwait(false);
                IReadOnlyList<GroupOffset> commits = await client.Admin.FetchGroupOffsetsAsync(handlers.Group, topic, ct).ConfigureAwait(false);
                ILookup<int, long> done = starts.Select(start => (start.Partition, start.Offset))
                    .Concat(commits.Select(commit => (commit.Partition, commit.Offset))).ToLookup(at => at.Partition, at => at.Offset);
                Report(busy, worker.Pipeline, topic, ends.Sum(end => Math.Max(0, end.Offset - done[end.Partition].DefaultIfEmpty().Max())));
                sum += ends.Sum(end => end.Offset);
            }
        }
        return sum;
    }

    private static async Task<IReadOnlyList<OffsetInfo>> ListAsync(StreamHouseClient client, string topic, OffsetSpec offset, CancellationToken ct) =>
        await DeadLetters.ExistsAsync(client, topic, ct).ConfigureAwait(false)
            ? await client.Admin.ListOffsetsAsync(topic, offset, ct: ct).ConfigureAwait(false) : [];

    private static void Report(List<string> busy, Pipeline pipeline, string topic, long lag)
    {
        if (lag > 0)
        {
            busy.Add($"{pipeline.Handlers.Group} has a lag of {lag} in {topic}. {pipeline.Trouble}".TrimEnd());
        }
    }
}
