using System.CommandLine;
using System.CommandLine.Help;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli;

/// <summary><c>streamctl help</c>: shows the same as <c>--help</c>.</summary>
internal static class HelpCommand
{
    public static Command Build(RootCommand root, Terminal terminal)
    {
        Argument<string[]> words = new("COMMAND") { Description = "The command to explain", Arity = ArgumentArity.ZeroOrMore };
        HelpfulCommand command = new("help", "Explains a command", "streamctl help", "streamctl help topic create") { words };
        command.SetAction((parse, ct) => Streamctl.RunAsync(root, [.. parse.GetValue(words)!, "--help"], terminal, ct));
        return command;
    }

    /// <summary>Adds examples to the help of all commands, and removes the names of the help option that only Windows knows.</summary>
    public static void AddOption(RootCommand root)
    {
        foreach (HelpOption standard in root.Options.OfType<HelpOption>().ToArray())
        {
            root.Options.Remove(standard);
        }
        root.Add(new HelpOption("--help", "-h", "-?") { Action = new HelpWithExamples(new HelpAction()) });
    }
}
