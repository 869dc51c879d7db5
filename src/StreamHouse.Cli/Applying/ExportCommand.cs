using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Applying;

/// <summary><c>streamctl export</c>.</summary>
internal static class ExportCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option(["yaml", "json"], "Format of the file (default yaml)");
        HelpfulCommand command = new(
            "export", "Prints the server's state as a file for 'streamctl apply', without secrets", "streamctl export", "streamctl export -o json")
        {
            output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            ExportFileResponse export = await client.ExportAsync(ct);
            JsonNode file = JsonNode.Parse(export.Json)!;
            bool isJson = parse.GetValue(output) == OutputFormat.Json;
            string text = isJson ? file.ToString() : YamlOutput.Write(file);
            if (isJson)
            {
                Output.Json(terminal, file);
            }
            else
            {
                Output.Text(terminal, text);
            }
            export.Warnings.ToList().ForEach(terminal.Error.WriteLine);
            if (Encoding.UTF8.GetByteCount(text) > ApplyFile.BytesMax)
            {
                terminal.Error.WriteLine($"'streamctl apply' takes at most {Sizes.Format(ApplyFile.BytesMax)}. Split this file.");
            }
            return ExitCode.Success;
        });
        return command;
    }
}
