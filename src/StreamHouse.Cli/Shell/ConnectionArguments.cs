using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.Client;
using StreamHouse.Client.Contexts;

namespace StreamHouse.Cli.Shell;

/// <summary>The options that say how to reach the server and how to log in. All commands have them.</summary>
internal static class ConnectionArguments
{
    private const string Context = "--context";
    private const string User = "--user";
    private const string Password = "--password";
    private const string PasswordFile = "--password-file";
    private const string Token = "--token";
    private const string TokenFile = "--token-file";
    private const string Authority = "--tls-ca";
    private const string Certificate = "--tls-cert";
    private const string Key = "--tls-key";
    private const string ClearText = "--allow-clear-text-login";

    private static readonly (string Name, string Value, string Description)[] All =
    [
        (Context, "CONTEXT", "A stored address and login. Default: STREAMHOUSE_CONTEXT, or the current one"),
        (User, "USER", "The user to log in as. Default: STREAMHOUSE_USER"),
        (PasswordFile, "PATH", "File with the user's password. Default: STREAMHOUSE_PASSWORD_FILE, STREAMHOUSE_PASSWORD, or a prompt"),
        (TokenFile, "PATH", "File with a token to log in with. Default: STREAMHOUSE_TOKEN_FILE or STREAMHOUSE_TOKEN"),
        (Password, "SECRET", "The password itself. Other users of this machine can see it"),
        (Token, "SECRET", "The token itself. Other users of this machine can see it"),
        (Authority, "PATH", "PEM file with the authority of the server's certificate. Default: STREAMCTL_TLS_CA"),
        (Certificate, "PATH", "PEM file with your certificate, for mutual TLS. Default: STREAMCTL_TLS_CERT"),
        (Key, "PATH", "PEM file with the key of your certificate. Default: STREAMCTL_TLS_KEY"),
    ];

    /// <summary>Adds the options.</summary>
    public static void AddTo(RootCommand root)
    {
        Array.ForEach(All, o => root.Add(new Option<string>(o.Name) { Description = o.Description, HelpName = o.Value, Recursive = true }));
        root.Add(new Option<bool>(ClearText)
        {
            Description = "Send a password or a token to another machine without TLS. Default: STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN",
            Recursive = true,
        });
    }

    /// <summary>Whether this is one of the options, or the address.</summary>
    public static bool Contains(Option option) => option.Name == GlobalOptions.AddressName || Array.Exists(All, o => o.Name == option.Name);

    /// <summary>Returns what the command line itself says.</summary>
    public static ClientContext Given(ParseResult parse)
    {
        return new ClientContext
        {
            Address = Text(GlobalOptions.AddressName),
            Login = new LoginOptions
            {
                User = Text(User), Password = Text(Password), PasswordPath = Text(PasswordFile), Token = Text(Token), TokenPath = Text(TokenFile),
            },
            TlsAuthorityPath = Text(Authority),
            TlsCertificatePath = Text(Certificate),
            TlsKeyPath = Text(Key),
            AllowClearTextLogin = parse.GetResult(ClearText) is OptionResult { Implicit: false } && parse.GetValue<bool>(ClearText),
        };

        string Text(string option) => parse.GetResult(option) is OptionResult { Implicit: false } ? parse.GetValue<string>(option) ?? "" : "";
    }

    /// <summary>
    /// Returns the options of a client, from the command line, the environment and the stored contexts. It has exactly one address.
    /// </summary>
    /// <param name="parse">The command line.</param>
    /// <param name="terminal">The environment.</param>
    /// <param name="isQuiet">Whether to leave out warnings and prompts.</param>
    /// <exception cref="CommandException">They are incomplete, or a file cannot be used.</exception>
    public static StreamHouseClientOptions Resolve(ParseResult parse, Terminal terminal, bool isQuiet = false)
    {
        try
        {
            ClientContext found = ClientContext.Resolve(Given(parse), parse.GetValue<string>(Context), name => Variable(terminal, name));
            found.Address = found.Address.Length > 0 ? found.Address : GlobalOptions.DefaultAddress;
            if (!isQuiet)
            {
                CompleteLogin(parse, terminal, found.Login);
            }
            return Checked(found);
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message);
        }
    }

    /// <summary>Returns the address of a command without options. Null if the environment or the stored contexts are invalid.</summary>
    public static string? FindUsualAddress(Terminal terminal)
    {
        try
        {
            string address = ClientContext.Resolve(new ClientContext(), context: null, name => Variable(terminal, name)).Address;
            return address.Length > 0 ? address : GlobalOptions.DefaultAddress;
        }
        catch (Exception e) when (FailureReport.Of(e) is not null || e is InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Warns of a secret on the command line, and asks for a password that is missing.</summary>
    public static void CompleteLogin(ParseResult parse, Terminal terminal, LoginOptions login)
    {
        foreach (string option in new[] { Password, Token }.Where(option => parse.GetValue<string>(option) is not null))
        {
            terminal.Error.WriteLine(
                $"streamctl: warning: other users of this machine can see the value of {option}. Use {option}-file or a context.");
        }
        if (login is { User.Length: > 0, HasPassword: false, HasToken: false })
        {
            login.Password = terminal.AskForSecret?.Invoke($"Password of {login.User}: ") ?? throw new CommandException(
                ExitCode.Usage, $"The user {login.User} needs a password.", $"Pass {PasswordFile}, or set STREAMHOUSE_PASSWORD.");
        }
    }

    /// <summary>Returns the options of a client.</summary>
    /// <exception cref="CommandException">The login or the TLS files cannot be used.</exception>
    public static StreamHouseClientOptions Checked(ClientContext context)
    {
        StreamHouseClientOptions options = context.ToOptions();
        if (!options.TlsFiles.IsEmpty && context.Address.StartsWith("http:", StringComparison.Ordinal))
        {
            throw new CommandException(
                ExitCode.Usage, $"TLS files are set, but {context.Address} does not use TLS.",
                $"Pass --addr https{context.Address["http".Length..]}.");
        }
        if (Uri.TryCreate(context.Address, UriKind.Absolute, out Uri? server) && options.ExposesLoginTo(server))
        {
            throw RefuseClearText(server);
        }
        try
        {
            options.TlsFiles.Read();
            options.Login.Validate();
            return options;
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message, $"Check {Authority}, {Certificate} and {Key}.");
        }
        catch (ArgumentException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message, $"Check {User}, {PasswordFile}, {TokenFile} and their variables.");
        }
    }

    /// <summary>The refusal of a login that would travel in clear text.</summary>
    public static CommandException RefuseClearText(Uri server) => new(
        ExitCode.Usage, $"The password or token would go to {server.Authority} in clear text, where anyone on the network can read it.",
        $"Use https://, or accept that with {ClearText}.");

    // An address must have one form, because it is compared with that of a context.
    private static string? Variable(Terminal terminal, string name) =>
        name != "STREAMHOUSE_ADDR" || terminal.Environment(name) is not { Length: > 0 } text ? terminal.Environment(name)
        : GlobalOptions.TryNormalize(text, out string address) ? address
        : throw new CommandException(ExitCode.Usage, $"STREAMHOUSE_ADDR: '{address}' is not an address such as {GlobalOptions.DefaultAddress}.");
}
