using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Tests.Client.Schemas;

namespace StreamHouse.Tests.Cli.Schemas;

public sealed record CommandRun(int ExitCode, string Output, string Error)
{
    public JsonNode Json => JsonNode.Parse(Output)!;

    public string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public CommandRun Exits(int code)
    {
        ExitCode.ShouldBe(code, Output + Error);
        return this;
    }
}

/// <summary>Runs streamctl in this process, against a real server.</summary>
public abstract class SchemaCommandRig : RegistryRig
{
    protected string Folder { get; } = Directory.CreateTempSubdirectory("schemas-").FullName;

    protected Dictionary<string, string> Variables { get; } = [];

    public override ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return base.DisposeAsync();
    }

    protected void Save(string name, string text, Encoding? encoding = null) =>
        File.WriteAllText(Path.Combine(Folder, name), text, encoding ?? new UTF8Encoding(false));

    /// <param name="line">Words without quotes. <c>@name</c> stands for a file of <see cref="Save"/>.</param>
    protected async Task<CommandRun> RunAsync(string line, string input = "", int exits = 0, bool isInteractive = false)
    {
        using MemoryStream output = new(), typed = new(Encoding.UTF8.GetBytes(input));
        using StringWriter error = new();
        Terminal terminal = new()
        {
            Input = typed,
            Output = output,
            Error = error,
            CallTimeout = Eventually.Limit,
            IsInputInteractive = isInteractive,
            IsErrorInteractive = isInteractive,
            Environment = Variables.GetValueOrDefault,
        };
        string[] args = [.. line.Split(' ').Select(word => word is ['@', ..] ? Path.Combine(Folder, word[1..]) : word)];
        Variables.TryAdd("STREAMHOUSE_ADDR", Server.GrpcAddress);
        return new CommandRun(await Streamctl.RunAsync(args, terminal, Ct), Encoding.UTF8.GetString(output.ToArray()), error.ToString()).Exits(exits);
    }
}
