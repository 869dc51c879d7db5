using System.CommandLine;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Handlers;
using StreamHouse.Records;

namespace StreamHouse.Cli.Groups;

/// <summary><c>streamctl group redrive</c>: gives a queue, or the .NET handlers of a consumer group, their dead records again.</summary>
internal static class RedriveCommand
{
    // A copy names its letter, so that no later redrive copies it again.
    private const string LetterHeader = DeadLetterHeaders.Prefix + "letter";

    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> group = GroupCommands.Name();
        Option<string> topic = new("--topic", "-t") { Description = "The topic that the records come from", HelpName = "TOPIC" };
        Option<string?> letters = new("--letters") { Description = "A consumer's dead letters. Default: TOPIC.GROUP.dead-letters", HelpName = "TOPIC" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "redrive", "Gives a queue or a .NET consumer its dead records again. Other groups do not get them",
            "streamctl group redrive billing --topic orders")
        {
            group, topic, letters, output,
        };
        command.Check(parse => parse.GetValue(topic) is null or "", "Name the topic of the records with --topic.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            (string source, string name) = (parse.GetValue(topic)!, parse.GetValue(group)!);
            long records = (await client.Queues.ListAsync(source, name, ct)).Count > 0
                ? await client.Queues.RedriveAsync(source, name, ct: ct)
                : await CopyAsync(client, source, name, parse.GetValue(letters) ?? DeadLetters.NameAfter($"{source}.{name}"), ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                Output.Json(terminal, new JsonObject { ["redriven"] = records });
            }
            else
            {
                Output.Line(terminal, $"Made {Plural.Of(records, "dead record")} ready again.");
            }
            return ExitCode.Success;
        });
        return command;
    }

    // Copies the group's letters that have no copy yet, and returns their number.
    private static async Task<long> CopyAsync(StreamHouseClient client, string topic, string group, string letters, CancellationToken ct)
    {
        (string target, Guid id) = (Redrives.TopicOf(topic, group), (await client.Admin.GetTopicAsync(letters, ct)).Topic.Id);
        if (!await DeadLetters.ExistsAsync(client, target, ct))
        {
            await DeadLetters.CreateTopicAsync(client, target, letters, [], ct);
        }
        HashSet<string?> copied = await ReadAsync(client, target, ct).Select(copy => copy.Headers.TextOf(LetterHeader)).ToHashSetAsync(null, ct);

        // After a restart, a consumer can write a second letter for a record. Only the newest counts.
        Dictionary<(string?, string?, string?), string> newest = [];
        await foreach (ConsumedRecord letter in ReadAsync(client, letters, ct).Where(letter => Redrives.IsLetterOf(letter, topic, group)))
        {
            IReadOnlyList<RecordHeader> own = letter.Headers;
            newest[(own.TextOf(DeadLetterHeaders.Partition), own.TextOf(DeadLetterHeaders.Offset), own.TextOf(DeadLetterHeaders.Timestamp))] = NameOf(letter);
        }
        HashSet<string> wanted = [.. newest.Values.Where(name => !copied.Contains(name))];
        await using Producer producer = client.CreateProducer(new ProducerOptions { Compression = CompressionCodec.Zstd });
        long count = 0;
        await foreach (ConsumedRecord letter in ReadAsync(client, letters, ct))
        {
            string name = NameOf(letter);
            if (wanted.Contains(name))
            {
                RecordHeader[] headers = [.. letter.Headers, RecordHeader.FromText(LetterHeader, name)];
                await producer.EnqueueAsync(target, letter.Key, letter.Value, headers, ct: ct);
                count++;
            }
        }
        await producer.FlushAsync(ct);
        return count;

        string NameOf(ConsumedRecord letter) => string.Create(CultureInfo.InvariantCulture, $"{id}/{letter.Partition}/{letter.Offset}");
    }

    // It stops at the present end. Otherwise it would copy the next letter of a record that dies again.
    private static async IAsyncEnumerable<ConsumedRecord> ReadAsync(
        StreamHouseClient client, string topic, [EnumeratorCancellation] CancellationToken ct)
    {
        IReadOnlyList<OffsetInfo> ends = await client.Admin.ListOffsetsAsync(topic, OffsetSpec.LatestStable, ct: ct);
        IReadOnlyList<OffsetInfo> starts = await client.Admin.ListOffsetsAsync(topic, OffsetSpec.Earliest, ct: ct);
        foreach (OffsetInfo end in ends.Where(end => starts.Any(start => start.Partition == end.Partition && start.Offset < end.Offset)))
        {
            await using Consumer consumer = client.CreateConsumer(new ConsumerOptions());
            consumer.Assign(topic, ConsumerStart.Earliest, [end.Partition]);
            await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(ct))
            {
                foreach (ConsumedRecord record in batch.CopyRecords().Where(record => record.Offset < end.Offset))
                {
                    yield return record;
                }
                if (batch.NextOffset >= end.Offset)
                {
                    break;
                }
            }
        }
    }
}
