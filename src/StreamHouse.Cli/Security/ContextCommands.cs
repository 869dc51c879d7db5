using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client.Contexts;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Security;

/// <summary><c>streamctl context</c>.</summary>
internal static class ContextCommands
{
    public static Command Build(Terminal terminal) =>
        new HelpfulCommand("context", "Stores addresses and logins under names, in a file that only you can read")
        {
            Change(terminal, "add", "Stores the given address, login and TLS files. The first context becomes the current one", Add,
                "streamctl context add prod --addr https://streams.example.com --user alice"),
            Change(terminal, "use", "Makes a context the current one", Use, "streamctl context use prod"),
            List(terminal),
            Change(terminal, "remove", "Removes a context", Remove, "streamctl context remove prod"),
        };

    private static HelpfulCommand Change(
        Terminal terminal, string verb, string description, Func<ContextFile, string, ParseResult, Terminal, string> change, string example)
    {
        Argument<string> name = new("CONTEXT") { Description = "The context's name" };
        HelpfulCommand command = new(verb, description, example) { name };
        command.SetAction(parse =>
        {
            ContextFile file = ContextFile.Load(terminal.Environment);
            string done = change(file, parse.GetValue(name)!, parse, terminal);
            file.Save();
            Output.Line(terminal, done);
            return ExitCode.Success;
        });
        return command;
    }

    private static string Add(ContextFile file, string name, ParseResult parse, Terminal terminal)
    {
        // Secrets may come from the environment, so that scripts need not show them.
        ClientContext given = ConnectionArguments.Given(parse);
        ClientContext added = given.Login.User.Length == 0 ? given
            : ClientContext.Combine([given, new ClientContext { Login = ClientContext.FromEnvironment(terminal.Environment).Login }]);
        added.Address = added.Address.Length > 0 ? added.Address : throw new CommandException(ExitCode.Usage, "A context needs --addr.");
        ConnectionArguments.CompleteLogin(parse, terminal, added.Login);
        (added.Login.PasswordPath, added.Login.TokenPath) = (Absolute(added.Login.PasswordPath), Absolute(added.Login.TokenPath));
        (added.TlsAuthorityPath, added.TlsCertificatePath) = (Absolute(added.TlsAuthorityPath), Absolute(added.TlsCertificatePath));
        added.TlsKeyPath = Absolute(added.TlsKeyPath);
        ConnectionArguments.Checked(added);
        file.Contexts[name] = added;
        file.Current = file.Contexts.Count == 1 ? name : file.Current;
        return $"Stored the context {name} in {file.Path}.{(file.Current == name ? " It is the current one." : "")}";

        static string Absolute(string path) => path.Length > 0 ? Path.GetFullPath(HomePath.Expand(path)) : "";
    }

    private static string Use(ContextFile file, string name, ParseResult parse, Terminal terminal)
    {
        string address = Require(file, name).Address;
        file.Current = name;
        return $"Commands now go to {address}, unless --addr or STREAMHOUSE_ADDR names another server.";
    }

    private static string Remove(ContextFile file, string name, ParseResult parse, Terminal terminal)
    {
        Require(file, name);
        file.Contexts.Remove(name);
        file.Current = file.Current == name ? "" : file.Current;
        return $"Removed the context {name}.";
    }

    private static ClientContext Require(ContextFile file, string name) => file.Contexts.GetValueOrDefault(name)
        ?? throw new CommandException(ExitCode.NotFound, $"There is no context '{name}'.", "List them with 'streamctl context list'.");

    private static HelpfulCommand List(Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the contexts, without their secrets", "streamctl context list") { output };
        command.SetAction(parse =>
        {
            ContextFile file = ContextFile.Load(terminal.Environment);
            Listing.Write(
                terminal, parse.GetValue(output), file.Contexts, "There are no contexts. Store one with 'streamctl context add'.",
                ("name", c => c.Key), ("current", c => c.Key == file.Current), ("address", c => c.Value.Address), ("login", c => LoginOf(c.Value)));
            return ExitCode.Success;
        });
        return command;
    }

    private static string LoginOf(ClientContext context) => context.Login.HasToken ? "token"
        : context.Login.User.Length > 0 ? $"user {context.Login.User}"
        : context.TlsCertificatePath.Length > 0 ? "certificate" : "none";
}
