using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;

namespace StreamHouse.Races.Workloads;

/// <summary>
/// Workers take, release, reject and accept the records of a queue with key order, while another queue is reset under its worker. The worker of a
/// third takes ahead.
/// </summary>
internal sealed class QueueWorkload(HostedServer server)
{
    private const string Topic = "jobs";
    private const int Keys = 4;
    private const int Burst = 5;
    private const int Backlog = 60;

    private readonly QueueClient _queues = server.Client.Queues;
    private readonly ConcurrentDictionary<long, TaskCompletionSource> _finished = [];
    private readonly long[] _sent = new long[Keys];
    private readonly long[] _next = new long[Keys];

    public async Task RunAsync(Load load)
    {
        await server.Client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = 2 });
        await server.Client.Admin.CreateTopicAsync(
            new NewTopic("dead") { Config = new Dictionary<string, string> { ["errors.deadletterqueue.group.enable"] = "true" } });
        await _queues.CreateAsync(Topic, "reset");
        await _queues.CreateAsync(Topic, "ordered", new Dictionary<string, string>
        {
            ["streamhouse.order"] = "key",
            ["streamhouse.retry.backoff.ms"] = "1",
            ["errors.deadletterqueue.topic.name"] = "dead",
            ["errors.deadletterqueue.copy.record.enable"] = "true",
        });
        await using Producer producer = server.Client.CreateProducer();
        foreach (byte key in Enumerable.Sequence<byte>(0, Keys - 1, 1))
        {
            load.Add("send", () => SendAsync(producer, key));
        }
        await server.Client.Admin.CreateTopicAsync(new NewTopic("fast") { Partitions = 1 });
        CountingHandler handler = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(server.Client).AddSingleton(handler).AddQueue<int, CountingHandler>("fast", "ahead", o => o.Parallelism = 3);
        using IHost host = builder.Build();
        await host.StartAsync();
        load.Add("backlog", () => SendBacklogAsync(producer, handler));
        load.Add("abandon", AbandonAsync);
        load.Add("reset", () => _queues.ResetAsync(Topic, "reset", ResetPosition.Earliest));
        using CancellationTokenSource stop = new();
        await await Task.WhenAny([load.RunAsync(), .. Enumerable.Range(0, Keys + 1).Select(_ => WorkAsync(stop.Token))]);
        await stop.CancelAsync();
        await host.StopAsync();
    }

    // A worker that misses a free slot or a waiting record makes this step hang.
    private static async Task SendBacklogAsync(Producer producer, CountingHandler handler)
    {
        Task handled = handler.Expect(Backlog);
        for (int i = 0; i < Backlog; i++)
        {
            await producer.EnqueueAsync("fast", i, i);
        }
        await handled;
    }

    // A record that is lost, or that waits for ever, makes this step hang.
    private async Task SendAsync(Producer producer, byte key)
    {
        TaskCompletionSource finished = _finished[key] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        for (int i = 0; i < Burst; i++)
        {
            await producer.SendAsync(Topic, (byte[])[key], BitConverter.GetBytes(_sent[key]++));
        }
        await finished.Task;
    }

    private async Task AbandonAsync()
    {
        try
        {
            await _queues.ReceiveAsync(Topic, "reset", 3, lockDuration: TimeSpan.FromMilliseconds(2));
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.NotLeader)
        {
            // A reset has overtaken the take.
        }
    }

    private async Task WorkAsync(CancellationToken ct)
    {
        while (true)
        {
            foreach (ReceivedRecord received in await _queues.ReceiveAsync(Topic, "ordered", 2, TimeSpan.FromSeconds(30), ct: ct))
            {
                (int key, long number) = (received.Record.Key!.Value.Span[0], BitConverter.ToInt64(received.Record.Value!.Value.Span));
                bool fails = number % 3 == 0 && received.Deliveries == 1;
                Values.Expect(number, Interlocked.Exchange(ref _next[key], fails ? number : number + 1), $"the next record of key {key}");
                string[] receipt = [received.Receipt];
                IReadOnlyList<ReceiptResult> results = await (
                    fails ? _queues.ReleaseAsync(Topic, "ordered", receipt, ct: ct)
                    : number % 4 == 0 ? _queues.RejectAsync(Topic, "ordered", receipt, ct)
                    : _queues.AcknowledgeAsync(Topic, "ordered", receipt, ct));
                if (results[0].Error is { } error)
                {
                    throw error;
                }
                if (!fails && (number + 1) % Burst == 0)
                {
                    _finished[key].SetResult();
                }
            }
        }
    }

    private sealed class CountingHandler : IRecordHandler<int>
    {
        private volatile TaskCompletionSource _handled = new();
        private int _left;

        public Task Expect(int records)
        {
            _handled = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Interlocked.Add(ref _left, records);
            return _handled.Task;
        }

        public Task HandleAsync(ConsumedRecord<int> record, CancellationToken ct)
        {
            if (record.Attempt > 1)
            {
                _handled.TrySetException(new InvalidDataException($"The record at {record.Offset} has lost a delivery."));
            }
            else if (Interlocked.Decrement(ref _left) == 0)
            {
                _handled.TrySetResult();
            }
            return Task.CompletedTask;
        }
    }
}
