using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;
using StreamHouse.Records;

namespace StreamHouse.Cli.Producing;

/// <summary><c>streamctl produce</c>: writes records from arguments, a file or standard input.</summary>
internal static class ProduceCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> topic = TopicCommands.Name();
        Argument<string[]> records = new("RECORD")
        {
            Description = "Records to write. Without any, reads lines from standard input",
            Arity = ArgumentArity.ZeroOrMore,
        };
        Option<string[]> values = new("--value", "-v")
        {
            Description = "Write this text as a record, after those of the arguments (repeatable)",
            HelpName = "TEXT",
            DefaultValueFactory = _ => [],
        };
        Option<string?> file = new("--file", "-f") { Description = "Write each line of this file as a record", HelpName = "PATH" };
        Option<string?> key = new("--key", "-k") { Description = "Key of all records", HelpName = "TEXT" };
        Option<string?> separator = new("--key-separator") { Description = "Split each record into key and value at this text", HelpName = "TEXT" };
        Option<string?> nullText = new("--null")
        {
            Description = "Write a key or value equal to this text as null. A null value is a tombstone",
            HelpName = "TEXT",
        };
        Option<string[]> headers = Headers();
        Option<int?> partition = new("--partition", "-p")
        {
            Description = "Write to this partition. By default the key decides",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<int>,
        };
        Option<ProducerAcks> acks = ProduceOptions.Acks();
        Option<CompressionCodec> compression = ProduceOptions.Compression();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "produce",
            "Writes records from arguments, a file or standard input",
            "streamctl produce orders 'hello' 'world'",
            "streamctl produce orders --key alice --value '{\"amount\": 3}' --header source=web",
            "tail -F app.log | streamctl produce logs --compression zstd",
            "streamctl produce orders --file orders.txt --key-separator : --output json")
        {
            topic, records, values, file, key, separator, nullText, headers, partition, acks, compression, output,
        };
        command.Check(
            parse => parse.GetValue(key) is not null && parse.GetValue(separator) is not null,
            "Pass either --key or --key-separator.");
        command.Check(parse => parse.GetValue(separator) is "", "--key-separator must not be empty.");
        command.Check(
            parse => parse.GetValue(file) is not null && (parse.GetValue(records)!.Length > 0 || parse.GetValue(values)!.Length > 0),
            "Pass records either as arguments or with --file.");
        command.Check(parse => parse.GetValue(partition) < 0, "--partition must be 0 or more.");
        command.SetAction(async (parse, ct) =>
        {
            RecordSplitter splitter = new(parse.GetValue(key), parse.GetValue(separator), parse.GetValue(nullText));
            string[] arguments = [.. parse.GetValue(records)!, .. parse.GetValue(values)!];
            string? path = parse.GetValue(file);
            await using Stream? opened = path is null ? null : File.OpenRead(path);
            RetryReasons retries = new();
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct, producers: retries);
            DeliverySummary summary = new();
            await using Producer producer = client.CreateProducer(new ProducerOptions
            {
                Acks = parse.GetValue(acks),
                Compression = parse.GetValue(compression),
                OnDelivery = summary.Add,
            });
            RecordSender sender = new(producer, splitter, parse.GetValue(topic)!, ParseHeaders(parse.GetValue(headers)!), parse.GetValue(partition));
            await using StallWatch watch = new(
                () => (sender.Sent, summary.Done), token => NodeTrouble.DescribeAsync(parse, terminal, token), retries, terminal.Error);
            await using CancellationTokenRegistration told = ct.Register(
                () => terminal.Error.WriteLine("Interrupted. Waiting for the records in flight. Press Ctrl+C again to stop at once."));
            if (arguments.Length == 0 && path is null && terminal.IsInputInteractive)
            {
                terminal.Error.WriteLine("Type one record per line. Press Ctrl+D to finish.");
            }
            bool isComplete = false;
            try
            {
                bool isInterrupted = arguments.Length > 0
                    ? await sender.SendAsync(arguments, ct)
                    : await sender.SendAsync(opened ?? terminal.Input, ct);
                isComplete = true;
                return isInterrupted ? ExitCode.Interrupted : ExitCode.Success;
            }
            finally
            {
                // After an error, the user needs to know which records are in the topic.
                if (isComplete || summary.HasRecords)
                {
                    summary.Write(terminal, parse.GetValue(output), parse.GetValue(topic)!);
                }
            }
        });
        return command;
    }

    private static Option<string[]> Headers() => new("--header", "-H")
    {
        Description = "Header of all records (repeatable)",
        HelpName = "NAME=VALUE",
        DefaultValueFactory = _ => [],
        Validators =
        {
            result =>
            {
                foreach (Token token in result.Tokens.Where(t => !t.Value.Contains('=', StringComparison.Ordinal)))
                {
                    result.AddError($"'{token.Value}' does not have the form NAME=VALUE.");
                }
            },
        },
    };

    private static RecordHeader[] ParseHeaders(string[] texts) => [.. texts.Select(text =>
    {
        int at = text.IndexOf('=', StringComparison.Ordinal);
        return new RecordHeader(text[..at], Encoding.UTF8.GetBytes(text[(at + 1)..]));
    })];
}
