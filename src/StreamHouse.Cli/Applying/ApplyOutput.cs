using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Cli.Shell;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Applying;

/// <summary>Prints the changes and the problems of a file.</summary>
internal sealed class ApplyOutput(Terminal terminal, OutputFormat format, string file, bool isDryRun)
{
    public void Write(ApplyFileResponse result)
    {
        foreach (ApplyFileResponse.Types.Problem warning in result.Warnings)
        {
            terminal.Error.WriteLine(FileMistake.Describe(file, warning.Line, $"warning: {warning.Message}"));
        }
        if (result.HasMoreWarnings)
        {
            terminal.Error.WriteLine(FileMistake.Describe(file, 0, FileMistake.ListStops("warnings")));
        }
        foreach (ApplyFileResponse.Types.Problem problem in result.Problems)
        {
            terminal.Error.WriteLine(FileMistake.Describe(file, problem.Line, problem.Message));
        }
        if (result.HasMoreProblems)
        {
            terminal.Error.WriteLine(FileMistake.Describe(file, 0, FileMistake.ListStops("problems")));
        }
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new JsonObject
            {
                ["dryRun"] = isDryRun,
                ["changes"] = new JsonArray([.. result.Changes.Select(JsonOf)]),
                ["problems"] = new JsonArray([.. result.Problems.Select(JsonOf)]),
                ["warnings"] = new JsonArray([.. result.Warnings.Select(JsonOf)]),
                ["hasMoreProblems"] = result.HasMoreProblems,
                ["hasMoreWarnings"] = result.HasMoreWarnings,
            });
            return;
        }
        foreach (ApplyFileResponse.Types.Change change in result.Changes.Where(change => isDryRun || change.IsDone))
        {
            Output.Line(terminal, change.Description);
            if (isDryRun && change.Loss.Length > 0)
            {
                Output.Line(terminal, $"  {change.Loss}");
            }
        }
        terminal.Error.WriteLine(SummaryOf(result));
    }

    private static JsonObject JsonOf(ApplyFileResponse.Types.Change change) => new()
    {
        ["action"] = change.Action,
        ["kind"] = change.Kind,
        ["name"] = change.Name,
        ["details"] = change.Details,
        ["loss"] = change.Loss.Length > 0 ? change.Loss : null,
        ["done"] = change.IsDone,
    };

    private JsonObject JsonOf(ApplyFileResponse.Types.Problem problem) =>
        new() { ["file"] = file, ["line"] = problem.Line, ["message"] = problem.Message };

    private string SummaryOf(ApplyFileResponse result) => (result.Problems.Count, result.Changes.Count(change => change.IsDone)) switch
    {
        (0, _) when result.Changes.Count == 0 => "Nothing to change.",
        (0, _) => $"{(isDryRun ? "Would make" : "Made")} {Plural.Of(result.Changes.Count, "change")}.",
        (var problems, 0) => $"streamctl: {(result.HasMoreProblems ? "More than " : "")}{Plural.Of(problems, "problem")}. The file was not applied.",
        (_, var done) => $"streamctl: Made {done} of {result.Changes.Count} changes. Remove the cause, and apply the file again.",
    };
}
