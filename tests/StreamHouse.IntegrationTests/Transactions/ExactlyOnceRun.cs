using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.IntegrationTests.Support;
using IsolationLevel = Confluent.Kafka.IsolationLevel;

namespace StreamHouse.IntegrationTests.Transactions;

/// <summary>
/// Four workers copy a growing topic, each to a topic of its own. Each round kills a server and a worker. The .NET consumer reads the copies
/// meanwhile, and librdkafka reads them at the end. Both must find each input once.
/// </summary>
internal sealed class ExactlyOnceRun : IAsyncDisposable
{
    private const int Partitions = 2;
    private static readonly RetryOptions Quick = new() { BackoffMax = TimeSpan.FromMilliseconds(200) };

    private readonly string _bootstrap;
    private readonly StreamHouseClient _client;
    private readonly CopyWorker[] _workers;
    private readonly Dictionary<string, ConcurrentQueue<string>> _copies;
    private readonly Func<string> _logs;
    private readonly Random _random = new(AuditSeed.Next());
    private int _inputs;

    /// <param name="bootstrap">The addresses for Kafka clients.</param>
    /// <param name="addresses">The addresses for the test's own .NET client.</param>
    /// <param name="sampleAddresses">The addresses for the sample.</param>
    /// <param name="logs">Returns the logs of the servers.</param>
    public ExactlyOnceRun(string bootstrap, IReadOnlyList<string> addresses, IEnumerable<string> sampleAddresses, Func<string> logs)
    {
        _bootstrap = bootstrap;
        _logs = logs;
        _client = new StreamHouseClient(new StreamHouseClientOptions { Addresses = [.. addresses], Retry = Quick });
        _workers =
        [
            new("sample", () => ClientProcess.StartSample("ExactlyOnce", string.Join(',', sampleAddresses), CopyWorker.Source, "sample")),
            new("librdkafka-2.0", () => ClientProcess.StartScript("exactly_once.py", bootstrap)),
            new("kafkajs", () => ClientProcess.StartScript("exactly-once.cjs", bootstrap), mayEnd: true),
            new("librdkafka-2.16", () => ClientProcess.StartScript("exactly_once.py", bootstrap, "librdkafka-2.16")),
        ];
        _copies = _workers.ToDictionary(w => w.Target, _ => new ConcurrentQueue<string>());
    }

    /// <param name="rounds">The number of rounds.</param>
    /// <param name="restartServerAsync">Kills the server of a round with SIGKILL, and starts it again.</param>
    public async Task RunAsync(int rounds, Func<int, Task> restartServerAsync)
    {
        foreach (string topic in _copies.Keys.Append(CopyWorker.Source))
        {
            await _client.Admin.CreateTopicAsync(new NewTopic(topic) { Partitions = Partitions }, Ct);
        }
        await WriteAbortedInputAsync();
        await Task.WhenAll(_workers.Select(w => w.RestartAsync()));
        using CancellationTokenSource feeding = new(), reading = new();
        Task feeder = FeedAsync(feeding.Token), reader = ReadAsync(reading.Token);
        try
        {
            await UntilAsync("all workers copy", () => _copies.Values.All(c => !c.IsEmpty), feeder, reader);
            long began = Stopwatch.GetTimestamp();
            for (int round = 0; round < rounds; round++)
            {
                // The last round kills the workers that have had no turn yet.
                CopyWorker[] victims = round == rounds - 1 && round < _workers.Length ? _workers[round..] : [_workers[round % _workers.Length]];
                int before = _copies[victims[0].Target].Count;
                await UntilAsync($"{victims[0].Target} copies in round {round}", () => _copies[victims[0].Target].Count > before, feeder, reader);
                await RealTime.PassAsync(_random.Next(100), Ct);
                await Task.WhenAll(victims.Select(v => v.RestartAsync()).Append(restartServerAsync(round)));
            }
            TestContext.Current.TestOutputHelper?.WriteLine($"{rounds} rounds took {Stopwatch.GetElapsedTime(began).TotalSeconds:F0} s");
            await feeding.CancelAsync();
            await feeder;
            await UntilAsync("all inputs are copied", () => _copies.Values.All(c => c.Distinct().Count() >= _inputs), reader);
            Check();
        }
        finally
        {
            await feeding.CancelAsync();
            await reading.CancelAsync();
            await Task.WhenAll(feeder, reader).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_workers.Select(w => w.DisposeAsync().AsTask()));
        await _client.DisposeAsync();
    }

    private void Check()
    {
        foreach ((string topic, ConcurrentQueue<string> copies) in _copies)
        {
            MistakesIn(copies).ShouldBeEmpty($"{topic}, read by the .NET consumer");
            MistakesIn(KafkaReader.ReadAll(_bootstrap, topic, Partitions, IsolationLevel.ReadCommitted))
                .ShouldBeEmpty($"{topic}, read by librdkafka");
            int aborted = KafkaReader.ReadAll(_bootstrap, topic, Partitions, IsolationLevel.ReadUncommitted).Count - _inputs;
            TestContext.Current.TestOutputHelper?.WriteLine($"{topic}: {_inputs} records once each, {aborted} aborted");
        }
    }

    private IEnumerable<string> MistakesIn(IEnumerable<string> copies)
    {
        Dictionary<string, int> counts = copies.CountBy(value => value).ToDictionary();
        HashSet<string> expected = [.. Enumerable.Range(0, _inputs).Select(i => $"RECORD {i}")];
        return expected.Union(counts.Keys).Where(value => counts.GetValueOrDefault(value) != (expected.Contains(value) ? 1 : 0))
            .Select(value => $"{value}: {counts.GetValueOrDefault(value)} times").Take(20);
    }

    private async Task WriteAbortedInputAsync()
    {
        await using Producer producer = _client.CreateProducer(new ProducerOptions { TransactionalId = "feeder" });
        await using ProducerTransaction aborted = await producer.BeginTransactionAsync(Ct);
        await producer.SendAsync(CopyWorker.Source, "key"u8, "aborted"u8, ct: Ct);
    }

    private async Task FeedAsync(CancellationToken stop)
    {
        await using Producer producer = _client.CreateProducer(new ProducerOptions { Retry = Quick });
        while (!stop.IsCancellationRequested)
        {
            for (int i = 0; i < 5; i++)
            {
                byte[] value = Encoding.UTF8.GetBytes($"record {_inputs++}");
                await producer.EnqueueAsync(CopyWorker.Source, value, value, ct: Ct);
            }
            await RealTime.PassAsync(100, Ct);
        }
        await producer.FlushAsync(Ct);
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        await using Consumer consumer = _client.CreateConsumer(new ConsumerOptions { Retry = Quick, OffsetReset = OffsetReset.Fail });
        foreach (string topic in _copies.Keys)
        {
            consumer.Assign(topic, ConsumerStart.Earliest);
        }
        await foreach (ConsumedRecord record in consumer.WithCancellation(stop))
        {
            _copies[record.Topic].Enqueue(Encoding.UTF8.GetString(record.Value!.Value.Span));
        }
    }

    private Task UntilAsync(string what, Func<bool> isSo, params Task[] helpers) => Eventually.TrueAsync(
        async () =>
        {
            await Task.WhenAll(helpers.Where(h => h.IsFaulted).Concat(_workers.Select(w => w.WatchAsync())));
            return isSo();
        },
        what,
        () => string.Concat(_workers.Select(w => $"--- {w.Target}: {_copies[w.Target].Count} of {_inputs}\n{w.Trouble}\n")) + _logs());
}
