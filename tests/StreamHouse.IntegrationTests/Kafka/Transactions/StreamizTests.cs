using System.Globalization;
using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Stream;
using Streamiz.Kafka.Net.Table;

namespace StreamHouse.IntegrationTests.Kafka.Transactions;

/// <summary>Streamiz.Kafka.Net, the Kafka Streams of .NET, counts words in RocksDB with exactly-once processing.</summary>
public sealed class StreamizTests
{
    private const int Rounds = 20;

    private static readonly string[] Words = ["ant", "bee", "cat", "dog", "eel"];

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Counts_and_windows_continue_after_a_restart_without_the_state_folder()
    {
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false);
        CommittedTopics topics = new(server.Bootstrap);
        await topics.CreateAsync("words", "totals", "hourly");
        long hour = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 3_600_000;

        for (int run = 1; run <= 2; run++)
        {
            // Half of the words are an hour old.
            await topics.WriteAsync("words", Enumerable.Range(0, Rounds).SelectMany(round => Words.Select(word => new Message<string, string>
            {
                Key = word, Value = word, Timestamp = new Timestamp((hour - (round % 2)) * 3_600_000, TimestampType.CreateTime),
            })));
            int expected = run * Rounds * Words.Length;
            await RunAsync(server.Bootstrap, async () =>
            {
                await topics.ReadAsync("totals", read => read.Count >= expected);
                await topics.ReadAsync("hourly", read => read.Count >= expected);
            });

            // Each word causes one update. A lost or repeated word, or lost state, would break the series.
            ShouldCountUp(topics.Read("totals"), Words, run * Rounds);
            ShouldCountUp(topics.Read("hourly"), Words.SelectMany(word => new[] { $"{word}@{hour - 1}", $"{word}@{hour}" }), run * Rounds / 2);
            if (run == 1)
            {
                await server.RestartAsync(kill: true);
            }
        }
    }

    private static void ShouldCountUp(List<Message<string, string>> updates, IEnumerable<string> keys, int last) =>
        updates.GroupBy(m => m.Key).Select(key => $"{key.Key}: {string.Join(' ', key.Select(m => m.Value))}")
            .ShouldBe(keys.Select(key => $"{key}: {string.Join(' ', Enumerable.Range(1, last))}"), ignoreOrder: true);

    private static async Task RunAsync(string bootstrap, Func<Task> until)
    {
        using TempFolder state = new();
        StreamConfig<StringSerDes, StringSerDes> config = new()
        {
            ApplicationId = "counts", BootstrapServers = bootstrap, StateDir = state.Path, Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
            AutoOffsetReset = AutoOffsetReset.Earliest, Logger = NullLoggerFactory.Instance,
        };
        StreamBuilder builder = new();
        IKStream<string, string> words = builder.Stream<string, string>("words");

        // Grouping by value sends the words through a repartition topic.
        words.GroupBy<string, StringSerDes>((_, word, _) => word)
            .Count(RocksDb.As<string, long>("totals").WithKeySerdes<StringSerDes>().WithValueSerdes<Int64SerDes>()).ToStream()
            .MapValues((count, _) => count.ToString(CultureInfo.InvariantCulture)).To<StringSerDes, StringSerDes>("totals");
        TumblingWindowOptions hours = TumblingWindowOptions.Of(TimeSpan.FromHours(1));
        words.GroupByKey().WindowedBy(hours)
            .Count(RocksDbWindows.As<string, long>("hourly").WithKeySerdes<StringSerDes>().WithValueSerdes<Int64SerDes>())
            .ToStream()
            .Map((word, count, _) => KeyValuePair.Create($"{word.Key}@{word.Window.StartMs / 3_600_000}", $"{count}"))
            .To<StringSerDes, StringSerDes>("hourly");
        using KafkaStream stream = new(builder.Build(), config);
        await stream.StartAsync();
        await until();
    }
}
