using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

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
        Option<InputFormat?> input = ProduceOptions.Input();
        Option<KeyHash?> partitioner = ProduceOptions.Partitioner();
        Option<bool> keep = new("--keep-partitions") { Description = "With --input json: write exported records to the partitions they came from" };
        Option<ProducerAcks> acks = ProduceOptions.Acks();
        Option<CompressionCodec> compression = ProduceOptions.Compression();
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "produce",
            "Writes records from arguments, a file or standard input",
            "streamctl produce orders 'hello' 'world'",
            "streamctl produce orders --key alice --value '{\"amount\": 3}' --header source=web",
            "tail -F app.log | streamctl produce logs --compression zstd",
            "streamctl produce orders --file orders.txt --key-separator : --output json",
            "streamctl produce orders --value-schema orders-value --file orders.jsonl",
            "streamctl consume orders --output json | streamctl produce orders-copy --input json")
        {
            topic, records, values, file, input, key, separator, nullText, headers, partition, partitioner, keep, acks, compression, output,
        };
        SchemaChoice keySchema = new("key"), valueSchema = new("value");
        keySchema.AddTo(command);
        valueSchema.AddTo(command);
        command.Check(
            parse => parse.GetValue(key) is not null && parse.GetValue(separator) is not null,
            "Pass either --key or --key-separator.");
        command.Check(parse => parse.GetValue(separator) is "", "--key-separator must not be empty.");
        command.Check(
            parse => parse.GetValue(file) is not null && (parse.GetValue(records)!.Length > 0 || parse.GetValue(values)!.Length > 0),
            "Pass records either as arguments or with --file.");
        command.Check(parse => parse.GetValue(partition) < 0, "--partition must be 0 or more.");
        command.Check(
            parse => parse.GetValue(input) == InputFormat.Json
                && (parse.GetValue(key) ?? parse.GetValue(separator) ?? parse.GetValue(nullText)) is not null,
            "With --input json, each line has its own key and value. Leave out --key, --key-separator and --null.");
        command.Check(parse => parse.GetValue(keep) && parse.GetValue(input) != InputFormat.Json, "--keep-partitions needs --input json.");
        command.SetAction(async (parse, ct) =>
        {
            RecordSplitter splitter = new(parse.GetValue(key), parse.GetValue(separator), parse.GetValue(nullText));
            string[] arguments = [.. parse.GetValue(records)!, .. parse.GetValue(values)!];
            string? path = parse.GetValue(file);
            await using Stream? opened = path is null ? null : File.OpenRead(HomePath.Expand(path));
            RetryReasons retries = new();
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct, producers: retries);
            ChosenSchema? ofKeys = await keySchema.FindAsync(parse, client.Schemas, ct);
            ChosenSchema? ofValues = await valueSchema.FindAsync(parse, client.Schemas, ct);
            SchemaEncoder? encoder = (ofKeys ?? ofValues) is null ? null :
                new(client.Schemas, ofKeys, ofValues, warning => terminal.Error.WriteLine($"streamctl: warning: {warning}"))
                {
                    Refuse = SchemaChoice.Refuse,
                };
            DeliverySummary summary = new();
            ProducerOptions options = new()
            {
                Acks = parse.GetValue(acks),
                Compression = parse.GetValue(compression),
                Partitioner = parse.GetValue(partitioner),
                OnDelivery = summary.Add,
            };
            TopicLimits limits = await TopicLimits.TryReadAsync(client.Admin, parse.GetValue(topic)!, ct);
            if (limits.SplitPartitioner is { } fixedName && options.Partitioner is { } named && SplitTexts.NameOf(named) != fixedName)
            {
                throw new CommandException(ExitCode.Usage, $"Topic '{parse.GetValue(topic)}' was split by {fixedName}.", "Leave out --partitioner.");
            }
            await using RecordImport import = new(client, parse.GetValue(topic)!, limits, options) { KeepsPartitions = parse.GetValue(keep) };
            InputLines lines = new(parse.GetValue(input), splitter, ParseHeaders(parse.GetValue(headers)!), parse.GetValue(partition), terminal.Error)
            {
                KeylessPartition = arguments.Length > 1 && limits.Partitions is { } count ? Random.Shared.Next(count) : null,
                HasSchema = encoder is not null,
            };
            await using StallNotice watch = new(
                () => (import.Sent, summary.Done), token => NodeTrouble.DescribeAsync(parse, terminal, token), retries, terminal.Error);
            await using CancellationTokenRegistration told = ct.Register(
                () => terminal.Error.WriteLine("Interrupted. Waiting for the records in flight. Press Ctrl+C again to stop at once."));
            if (arguments.Length == 0 && path is null && terminal.IsInputInteractive)
            {
                terminal.Error.WriteLine("Type one record per line. Press Ctrl+D to finish.");
            }
            bool isComplete = false, isRaw = parse.GetValue(input) == InputFormat.Raw;
            try
            {
                await (arguments.Length > 0
                    ? SendAsync(import, encoder, [.. arguments.Select(Encoding.UTF8.GetBytes)], lines, ct)
                    : SendAsync(import, encoder, new LineReader(opened ?? terminal.Input, isRaw: isRaw), lines, ct));
                isComplete = true;
                return ExitCode.Success;
            }
            catch (OperationCanceledException)
            {
                isComplete = true;
                return ExitCode.Interrupted;
            }
            catch (FormatException e)
            {
                throw new CommandException(ExitCode.Usage, e.Message, "To store each line as a value, leave out --input json.");
            }
            catch (InvalidDataException e) when (parse.GetValue(input) is null or InputFormat.Text)
            {
                throw new CommandException(ExitCode.Failure, e.Message, "To store bytes that are not text, pass --input raw.");
            }
            finally
            {
                foreach (string note in isComplete || arguments.Length > 0 ? import.Warnings : import.Warnings.Append(import.Outcome))
                {
                    terminal.Error.WriteLine($"streamctl: {note}");
                }
                // After an error, the user needs to know which records are in the topic.
                if (isComplete || summary.HasRecords)
                {
                    summary.Write(terminal, parse.GetValue(output), parse.GetValue(topic)!);
                }
            }
        });
        return command;
    }

    private static Task SendAsync(RecordImport import, SchemaEncoder? encoder, byte[][] arguments, InputLines lines, CancellationToken ct) =>
        encoder is null ? import.RunAsync(arguments, lines.ParseArgument, ct)
            : import.RunAsync(encoder.EncodeAsync(line => new(line <= arguments.Length), line => lines.ParseArgument(arguments[line - 1], line)));

    private static Task SendAsync(RecordImport import, SchemaEncoder? encoder, LineReader reader, InputLines lines, CancellationToken ct) =>
        encoder is null ? import.RunAsync(reader, lines.ParseLine, ct)
            : import.RunAsync(encoder.EncodeAsync(_ => reader.ReadAsync(ct), line => lines.ParseLine(reader.Current, line)));

    private static Option<string[]> Headers() => new("--header", "-H")
    {
        Description = "Header of all records (repeatable)",
        HelpName = "NAME=VALUE",
        DefaultValueFactory = _ => [],
        Validators =
        {
            result =>
            {
                foreach (Token token in result.Tokens.Where(t => HeaderText.Split(t.Value) is null))
                {
                    result.AddError($"'{token.Value}' does not have the form NAME=VALUE.");
                }
            },
        },
    };

    private static RecordHeader[] ParseHeaders(string[] texts) =>
        [.. texts.Select(text => HeaderText.Split(text)!.Value)
            .Select(header => new RecordHeader(header.Name, Encoding.UTF8.GetBytes(header.Value)))];
}
