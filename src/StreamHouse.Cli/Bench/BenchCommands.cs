using System.CommandLine;
using StreamHouse.Cli.Producing;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.Records;

namespace StreamHouse.Cli.Bench;

/// <summary><c>streamctl bench</c>.</summary>
internal static class BenchCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("bench", "Measures the throughput and latency of a server")
    {
        Produce(globals, terminal),
        Consume(globals, terminal),
    };

    private static HelpfulCommand Produce(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> topic = TopicCommands.Name();
        Option<long> count = Number("--count", "-n", 1_000_000, 1, long.MaxValue, "Records to write");
        Option<long> size = Size("--size", "-s", 100, 0, 16 * 1024 * 1024, "Size of each value in bytes");
        Option<long> rate = Number("--rate", "-r", 0, 0, 100_000_000, "Records per second; 0 means as fast as possible");
        Option<bool> oneAtATime = new("--one-at-a-time") { Description = "Wait for each record's acknowledgement before sending the next" };
        Option<bool> latency = new("--latency") { Description = "Without --rate, measure the latency of every record, not of a sample" };
        Option<long> warmUp = Number("--warm-up", "-w", 0, 0, 100_000_000, "Leave the first records out of the latency");
        Option<int[]> partitions = Partitions("Write only to this partition (repeatable)");
        Option<long> batchRecords = Number("--batch-records", null, 1000, 1, 1_000_000, "Largest number of records in a batch");
        Option<long> batchBytes = Size("--batch-bytes", null, 1_000_000, 100, 32 * 1024 * 1024, "Largest size of a batch in bytes");
        Option<TimeSpan?> linger = new("--linger")
        {
            Description = "How long to collect records while the previous batch of their partition is in flight. "
                + $"Default: {new ProducerOptions().Linger.TotalMilliseconds}ms",
            HelpName = "TIME",
            CustomParser = result => TimeText.ParseDuration(result),
        };
        Option<long> connections = Number("--connections", null, 2, 1, 64, "Number of connections to the server");
        Option<ProducerAcks> acks = ProduceOptions.Acks();
        Option<CompressionCodec> compression = ProduceOptions.Compression();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "produce",
            "Writes records and measures the throughput and the time until they are acknowledged",
            "streamctl bench produce orders --count 5000000 --size 100",
            "streamctl bench produce orders --rate 50000 --count 1000000 --output json",
            "streamctl bench produce orders --one-at-a-time --count 10000")
        {
            topic, count, size, rate, oneAtATime, latency, warmUp, partitions, batchRecords, batchBytes, linger, connections,
            acks, compression, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct, (int)parse.GetValue(connections));
            ProduceBenchRequest request = new()
            {
                Topic = parse.GetValue(topic)!,
                Records = parse.GetValue(count),
                ValueBytes = (int)parse.GetValue(size),
                Rate = parse.GetValue(rate),
                OneAtATime = parse.GetValue(oneAtATime),
                MeasuresLatency = parse.GetValue(latency),
                WarmUpRecords = parse.GetValue(warmUp),
                Partitions = await ChosenAsync(client, parse.GetValue(topic)!, parse.GetValue(partitions)!, ct),
                Producer = new ProducerOptions
                {
                    BatchRecordsMax = (int)parse.GetValue(batchRecords),
                    BatchBytesMax = (int)parse.GetValue(batchBytes),
                    Linger = parse.GetValue(linger) ?? new ProducerOptions().Linger,
                    Acks = parse.GetValue(acks),
                    Compression = parse.GetValue(compression),
                },
            };
            BenchMeter meter = new();
            await WithProgressAsync(terminal, meter, request.Records, () => new ProduceBench(request, meter).RunAsync(client, ct));
            BenchReport.Write(terminal, parse.GetValue(output), "produce", meter.Snapshot(isFinal: true),
            [
                ("topic", request.Topic), ("partitions", request.Partitions.Length), ("valueBytes", request.ValueBytes), ("rate", request.Rate),
                ("oneAtATime", request.OneAtATime), ("batchRecordsMax", request.Producer.BatchRecordsMax),
                    ("batchBytesMax", request.Producer.BatchBytesMax),
                ("lingerMs", request.Producer.Linger.TotalMilliseconds), ("acks", NameOf(request.Producer.Acks)),
                ("compression", NameOf(request.Producer.Compression)), ("connections", parse.GetValue(connections)),
            ], "no record was measured after the warm-up");
            // The figures cover the records until the interrupt.
            return ct.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Consume(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> topic = TopicCommands.Name();
        Option<long> count = Number("--count", "-n", 1_000_000, 1, long.MaxValue, "Stop after this many records. Waits for them if necessary");
        Option<bool> fromEnd = new("--from-end") { Description = "Read only new records, and measure their age on arrival" };
        Option<int[]> partitions = Partitions("Read only this partition (repeatable)");
        Option<long> connections = Number("--connections", null, 2, 1, 64, "Number of connections to the server");
        Option<long> fetchBytes = Size("--fetch-bytes", null, 1024 * 1024, 1, 32 * 1024 * 1024, "Largest size of a response in bytes");
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "consume",
            "Reads records and measures the throughput. With --from-end, also measures how long records take to arrive",
            "streamctl bench consume orders --count 5000000",
            "streamctl bench consume orders --from-end --count 100000 --output json")
        {
            topic, count, fromEnd, partitions, connections, fetchBytes, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct, (int)parse.GetValue(connections));
            int[] chosen = await ChosenAsync(client, parse.GetValue(topic)!, parse.GetValue(partitions)!, ct);
            ConsumeBenchRequest request = new()
            {
                Topic = parse.GetValue(topic)!,
                Records = parse.GetValue(count),
                Partitions = chosen,
                FromEnd = parse.GetValue(fromEnd),
                Consumer = new ConsumerOptions { FetchBytesMax = (int)parse.GetValue(fetchBytes) },
            };
            BenchMeter meter = new();
            await WithProgressAsync(terminal, meter, request.Records, () => new ConsumeBench(request, meter, terminal.Clock).RunAsync(client, ct));
            BenchReport.Write(terminal, parse.GetValue(output), "consume", meter.Snapshot(isFinal: true),
            [
                ("topic", request.Topic), ("partitions", chosen.Length), ("fromEnd", request.FromEnd),
                ("fetchBytesMax", request.Consumer.FetchBytesMax), ("connections", parse.GetValue(connections)),
            ], "pass --from-end to measure it");
            // The figures cover the records until the interrupt.
            return ct.IsCancellationRequested ? ExitCode.Interrupted : ExitCode.Success;
        });
        return command;
    }

    private static async Task WithProgressAsync(Terminal terminal, BenchMeter meter, long count, Func<Task> run)
    {
        using CancellationTokenSource done = new();
        Task progress = BenchReport.ShowProgressAsync(terminal, meter, count, done.Token);
        try
        {
            await run();
        }
        finally
        {
            await done.CancelAsync();
            await progress;
        }
    }

    private static async Task<int[]> ChosenAsync(StreamHouseClient client, string topic, int[] partitions, CancellationToken ct)
    {
        int known = (await client.Admin.GetTopicAsync(topic, ct)).Topic.Partitions;
        int[] chosen = partitions.Length == 0 ? [.. Enumerable.Range(0, known)] : [.. partitions.Distinct()];
        int missing = Array.FindIndex(chosen, p => p < 0 || p >= known);
        return missing < 0
            ? chosen
            : throw new StreamHouseException(
                StreamHouseErrorCode.UnknownPartition, $"{topic} has {known} partitions; there is no partition {chosen[missing]}.")
            {
                Topic = topic,
            };
    }

    private static Option<int[]> Partitions(string description) => new("--partition", "-p")
    {
        Description = description, HelpName = "N", DefaultValueFactory = _ => [], CustomParser = NumberText.ParseAll<int>,
    };

    private static Option<long> Size(string name, string? alias, long value, long min, long max, string description)
    {
        Option<long> option = Number(name, alias, value, min, max, description);
        option.CustomParser = result => result.Tokens[0].Value is [>= '0' and <= '9', .., > '9']
            ? result.Read(text => Sizes.Parse(text) is var bytes && bytes >= min && bytes <= max
                ? bytes : throw new FormatException($"{name} must be from {min} to {max}."))
            : NumberText.Parse<long>(result);
        return option;
    }

    private static Option<long> Number(string name, string? alias, long value, long min, long max, string description) =>
        new(name, alias is null ? [] : [alias])
        {
            Description = description,
            HelpName = "N",
            DefaultValueFactory = _ => value,
            CustomParser = NumberText.Parse<long>,
            Validators =
            {
                result =>
                {
                    if (result.Tokens is [{ } token] && long.TryParse(token.Value, out long given) && (given < min || given > max))
                    {
                        result.AddError(max == long.MaxValue ? $"{name} must be at least {min}." : $"{name} must be from {min} to {max}.");
                    }
                },
            },
        };

    private static string NameOf(Enum value) => value.ToString().ToLowerInvariant();
}
