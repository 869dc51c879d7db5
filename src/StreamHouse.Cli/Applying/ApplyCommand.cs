using System.CommandLine;
using StreamHouse.ApplyFiles;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Applying;

/// <summary><c>streamctl apply</c>. The server compares the file with its state, and makes the changes.</summary>
internal sealed class ApplyCommand(GlobalOptions globals, Terminal terminal)
{
    private readonly Option<string> _file = new("--file", "-f")
    {
        Description = "The YAML or JSON file, or - for standard input",
        HelpName = "PATH",
        Required = true,
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only check the file, and print the difference" };
    private readonly Option<bool> _prune = new("--prune") { Description = "Also delete what the file has declared before, and no longer lists" };
    private readonly Option<OutputFormat> _output = Output.Option();
    private readonly Confirmation _confirmation = new(terminal);

    public Command Build()
    {
        HelpfulCommand command = new(
            "apply", "Brings topics, settings, schemas, rights, quotas, queues and mirrors to what a file says",
            "streamctl apply -f streams.yaml --dry-run", "streamctl apply -f streams.yaml --prune --yes")
        {
            _file, _dryRun, _prune, _confirmation.Yes, _output,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken ct)
    {
        string path = parse.GetValue(_file)!;
        ApplyOutput output = new(terminal, parse.GetValue(_output), path == "-" ? "stdin" : path, parse.GetValue(_dryRun));
        try
        {
            // Reading from a terminal or a pipe cannot be cancelled, so stop waiting for it instead.
            ApplyFile file = await Task.Run(() => path == "-" ? ApplyFile.Load(terminal.Input) : ApplyFile.Load(path), ct).WaitAsync(ct);
            ApplyFileResponse result = await SendAsync(parse, file, ct);
            output.Write(result);
            return result.Problems is [var first, ..] ? FailureReport.CodeOf(ErrorMapping.CodeOf(first.Code)) : ExitCode.Success;
        }
        catch (FileMistake e)
        {
            output.Write(new ApplyFileResponse { Problems = { new ApplyFileResponse.Types.Problem { Line = e.Line, Message = e.Message } } });
            return e.InnerException is FileNotFoundException or DirectoryNotFoundException ? ExitCode.NotFound : ExitCode.Usage;
        }
    }

    private async Task<ApplyFileResponse> SendAsync(ParseResult parse, ApplyFile file, CancellationToken ct)
    {
        await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
        ApplyFileRequest request = new()
        {
            Text = file.Text,
            FileName = file.Name,
            SchemaFiles = { file.SchemaFiles.ToDictionary() },
            Prune = parse.GetValue(_prune),
            DryRun = true,
        };
        ApplyFileResponse plan = await client.ApplyAsync(request, ct);
        if (request.Prune && !plan.PrunesOnlyDeclared)
        {
            throw new CommandException(
                ExitCode.Failure, "This server is older, and would also prune what the file has never declared.", "Upgrade it, or leave out --prune.");
        }

        // A file that changes nothing is still sent, so that the server remembers what it declares.
        if (parse.GetValue(_dryRun) || plan.Problems.Count > 0)
        {
            return plan;
        }
        foreach (ApplyFileResponse.Types.Change change in plan.Changes.Where(change => change.Loss.Length > 0))
        {
            terminal.Error.WriteLine(change.Loss);
            request.AcceptedLosses.Add(change.Description);
        }
        if (request.AcceptedLosses.Count > 0)
        {
            await ConfirmAsync(parse, $"{Plural.Of(request.AcceptedLosses.Count, "change")} of {plan.Changes.Count} can cause a loss.", ct);
        }
        request.DryRun = false;
        return await client.ApplyAsync(request, ct);
    }

    // Other commands name what they delete, so they let a script pass. Here a missing line is enough to lose a topic.
    private Task ConfirmAsync(ParseResult parse, string loss, CancellationToken ct) =>
        parse.GetValue(_confirmation.Yes) || (_confirmation.CanAsk && parse.GetValue(_file) != "-")
            ? _confirmation.AskAsync(parse, loss, ct)
            : throw new CommandException(ExitCode.Failure, $"{loss} Nothing was changed.", "Pass --yes to accept that.");
}
