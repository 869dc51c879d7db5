using System.CommandLine;
using System.CommandLine.Invocation;
using StreamHouse.Cli.Applying;
using StreamHouse.Cli.Bench;
using StreamHouse.Cli.Cluster;
using StreamHouse.Cli.Completion;
using StreamHouse.Cli.Consuming;
using StreamHouse.Cli.Cost;
using StreamHouse.Cli.Discovery;
using StreamHouse.Cli.Groups;
using StreamHouse.Cli.Mirrors;
using StreamHouse.Cli.NodeLogs;
using StreamHouse.Cli.Nodes;
using StreamHouse.Cli.Offsets;
using StreamHouse.Cli.Producing;
using StreamHouse.Cli.Queues;
using StreamHouse.Cli.Recovery;
using StreamHouse.Cli.SchemaImport;
using StreamHouse.Cli.Schemas;
using StreamHouse.Cli.Security;
using StreamHouse.Cli.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Status;
using StreamHouse.Cli.Topics;
using StreamHouse.Cli.Transactions;
using StreamHouse.PlainText;

namespace StreamHouse.Cli;

/// <summary>Parses and runs command lines.</summary>
internal static class Streamctl
{
    /// <summary>Runs one command line.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="terminal">Streams, environment and clock.</param>
    /// <param name="ct">Cancelled by a signal.</param>
    /// <returns>One of <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, Terminal terminal, CancellationToken ct)
    {
        RootCommand root = Build(terminal);
        if (args is [CompletionCommand.Request, "--", ..])
        {
            await CompletionCommand.AnswerAsync(root, [.. args.Skip(2)], terminal, ct);
            return ExitCode.Success;
        }
        return await RunAsync(root, args, terminal, ct);
    }

    /// <summary>Runs one command line with the given commands.</summary>
    internal static async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> args, Terminal terminal, CancellationToken ct)
    {
        ParseResult? parse = null;
        try
        {
            args = EmptyValues.Separate(args, name => UsageErrors.TakesValue(root, args, name));
            parse = Parse(root, args);
            List<string> errors = UsageErrors.Find(parse, args);
            if (errors.Count > 0)
            {
                errors.ForEach(error => terminal.Error.WriteLine($"streamctl: {error}"));
                terminal.Error.WriteLine($"  See '{UsageErrors.PathOf(parse.CommandResult.Command)} --help'.");
                return ExitCode.Usage;
            }
            if (parse.Action is null or ParseErrorAction)
            {
                // A group of commands without a command: show what can follow.
                await root.Parse([.. args, "--help"]).InvokeAsync(new InvocationConfiguration { Output = terminal.OwnText }, ct);
                return ExitCode.Usage;
            }
            if (parse.Action is not HelpWithExamples && OutputTemplate.Of(parse) is { } template)
            {
                terminal.Output = new TemplatedOutput(terminal.Output, template, terminal.IsOutputInteractive);
            }
            if (parse.Action is not HelpWithExamples)
            {
                TimeText.Echo(parse, terminal.Error);
            }
            using StreamWriter output = terminal.OpenText();
            return await parse.InvokeAsync(
                new InvocationConfiguration
                {
                    Output = output,
                    Error = terminal.Error,
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = null,
                },
                ct);
        }
        catch (OutputClosedException)
        {
            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        catch (Exception e) when (FailureReport.Of(e) is { } report)
        {
            terminal.Error.WriteLine($"streamctl: {report.Message}");
            if ((parse is null ? null : await SimilarNames.FindAsync(e, parse, terminal, ct)) is { } question)
            {
                terminal.Error.WriteLine($"  {question}");
            }
            string? trouble = parse is not null && NodeTrouble.MayExplain(e) ? await NodeTrouble.DescribeAsync(parse, terminal, ct) : null;
            if ((trouble ?? report.Hint) is { } hint)
            {
                terminal.Error.WriteLine($"  {hint}");
            }
            return report.ExitCode;
        }
    }

    /// <exception cref="CommandException">A validator threw an exception.</exception>
    private static ParseResult Parse(RootCommand root, IReadOnlyList<string> args)
    {
        try
        {
            // Turn off response files: an argument that starts with @ is a record, not a file of arguments.
            return root.Parse(args, new ParserConfiguration { ResponseFileTokenReplacer = null });
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Only parsing has happened so far, so the arguments caused any exception.
            throw new CommandException(ExitCode.Usage, $"The command line cannot be read: {e.Message}", "See 'streamctl --help'.");
        }
    }

    /// <summary>Builds all commands.</summary>
    internal static RootCommand Build(Terminal terminal)
    {
        GlobalOptions globals = new(terminal);
        RootCommand root = new("The command line of StreamHouse: topics, records, consumer groups, storage and benchmarks.")
        {
            TopicCommands.Build(globals, terminal),
            ProduceCommand.Build(globals, terminal),
            ConsumeCommand.Build(globals, terminal),
            OffsetsCommand.Build(globals, terminal),
            SchemaCommands.Build(globals, terminal, new ImportCommand(globals, terminal).Build()),
            GroupCommands.Build(globals, terminal),
            new QueueCommands(globals, terminal).Build(),
            new ApplyCommand(globals, terminal).Build(),
            ExportCommand.Build(globals, terminal),
            TransactionCommands.Build(globals, terminal),
            ServiceCommands.Build(globals, terminal),
            SegmentCommands.Build(globals, terminal),
            WalCommands.Build(terminal),
            StatusCommand.Build(globals, terminal),
            HealthCommand.Build(globals, terminal),
            TopCommand.Build(globals, terminal),
            CostCommand.Build(globals, terminal),
            ClusterCommands.Build(globals, terminal),
            CheckpointCommands.Build(globals, terminal),
            BackupCommands.Build(globals, terminal),
            MirrorCommands.Build(globals, terminal),
            AgentCommands.Build(globals, terminal),
            NodeCommands.Build(globals, terminal),
            PartitionCommands.Build(globals, terminal),
            UserCommands.Build(globals, terminal),
            AclCommands.Build(globals, terminal),
            QuotaCommands.Build(globals, terminal),
            ContextCommands.Build(terminal),
            BenchCommands.Build(globals, terminal),
            CompletionCommand.Build(terminal),
        };
        root.Add(HelpCommand.Build(root, terminal));
        root.Add(globals.Address);
        root.Add(globals.Timeout);
        ConnectionArguments.AddTo(root);
        HelpCommand.AddOption(root);
        return root;
    }
}
