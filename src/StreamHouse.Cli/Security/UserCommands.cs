using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Security;

/// <summary><c>streamctl user</c>.</summary>
internal static class UserCommands
{
    private const string HowToPass = "It asks for the password, or reads it from standard input";

    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("user", "Manages the users who log in with a password")
        {
            Add(globals, terminal),
            List(globals, terminal),
            ChangePassword(globals, terminal),
            Remove(globals, terminal),
            WhoAmI(globals, terminal),
        };

    private static Argument<string> Name() => new("USER") { Description = "The user's name" };

    private static HelpfulCommand Add(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        HelpfulCommand command = new("add", $"Adds a user. ACLs give it rights. {HowToPass}", "streamctl user add alice") { name };
        return command.Does(globals, async (parse, security, ct) =>
        {
            string user = parse.GetValue(name)!;
            bool hasLogins = (await security.WhoAmIAsync(ct)).ServerHasLogins;
            await security.AddUserAsync(user, await ReadPasswordAsync(terminal, user, ct), ct);
            string rights = (hasLogins ? await UserRights.DescribeAsync(security, user, ct) : null) ?? "Give it rights with 'streamctl acl add'.";
            Output.Line(terminal, $"Added the user {user}. {rights}");
            if (!hasLogins)
            {
                terminal.Error.WriteLine("streamctl: warning: the server has no logins, so anyone may do everything. Start it with --create-admin.");
            }
        });
    }

    private static HelpfulCommand ChangePassword(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        HelpfulCommand command = new("passwd", $"Changes a user's password. {HowToPass}", "streamctl user passwd alice") { name };
        return command.Does(globals, async (parse, security, ct) =>
        {
            string user = parse.GetValue(name)!;
            await security.ChangePasswordAsync(user, await ReadPasswordAsync(terminal, user, ct), ct);
            Output.Line(terminal, $"Changed the password of {user}.");
        });
    }

    private static HelpfulCommand Remove(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        HelpfulCommand command = new(
            "remove", "Removes a user, and ends its logins. Its ACLs and quotas stay", "streamctl user remove alice") { name };
        return command.Does(globals, async (parse, security, ct) =>
        {
            await security.RemoveUserAsync(parse.GetValue(name)!, ct);
            Output.Line(terminal, $"Removed the user {parse.GetValue(name)}.");
        });
    }

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the users who have a password", "streamctl user list") { output };
        return command.Does(globals, async (parse, security, ct) => Listing.Write(
            terminal, parse.GetValue(output), await security.ListUsersAsync(ct), "There are no users. Add one with 'streamctl user add'.",
            ("name", u => u.Name), ("superUser", u => u.IsSuperUser), ("mechanisms", u => string.Join(',', u.Mechanisms))));
    }

    private static HelpfulCommand WhoAmI(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("whoami", "Shows who you are to the server", "streamctl user whoami").Does(globals, async (_, security, ct) =>
        {
            ClientIdentity me = await security.WhoAmIAsync(ct);
            Output.Line(terminal, me.ServerHasLogins
                ? $"{me.User} (login: {me.Login}{(me.IsSuperUser ? ", super user" : "")})" : $"{me.User} (the server has no logins)");
        });

    private static async Task<string> ReadPasswordAsync(Terminal terminal, string user, CancellationToken ct)
    {
        if (terminal.AskForSecret is { } ask)
        {
            string typed = ask($"New password of {user}: ");
            return typed == ask("Again: ") ? typed : throw new CommandException(ExitCode.Usage, "The passwords differ. Nothing was changed.");
        }
        string password = await terminal.Answers.ReadTextAsync(ct) ?? throw new CommandException(
            ExitCode.Usage, $"Standard input has no password for {user}.", "Pass it as the first line. --password is for your own login.");
        if (SecretText.Doubt(password) is { } doubt)
        {
            terminal.Error.WriteLine($"streamctl: warning: {doubt}");
        }
        return password;
    }
}
