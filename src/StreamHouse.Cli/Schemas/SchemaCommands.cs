using System.CommandLine;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Schemas;

/// <summary><c>streamctl schema</c>.</summary>
internal static class SchemaCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal, Command import)
    {
        ShowCommands show = new(globals, terminal);
        ChangeCommands change = new(globals, terminal);
        return new Command("schema", "Shows, checks, registers and imports the schemas of the registry")
        {
            show.List(),
            show.Get(),
            change.Register(),
            new CheckCommand(globals, terminal).Build(),
            show.Diff(),
            change.Delete(),
            change.Config(),
            import,
        };
    }
}
