using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net.Http.Headers;
using System.Text;
using StreamHouse.Cli.Shell;
using StreamHouse.Client.Contexts;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.SchemaImport;

/// <summary>The options that say how to reach another registry. That registry never gets the login of StreamHouse.</summary>
internal sealed class SourceOptions(Terminal terminal)
{
    private const string PasswordVariable = "STREAMCTL_FROM_PASSWORD", TokenVariable = "STREAMCTL_FROM_TOKEN";

    private readonly Option<Uri?> _url = new("--from")
    {
        Description = "Address of the other registry, such as https://registry:8081",
        HelpName = "URL",
        Required = true,
        CustomParser = ParseUrl,
    };

    private readonly Option<string?> _user = new("--from-user") { Description = "The user or API key there", HelpName = "USER" };
    private readonly Option<string?> _password =
        PathOption("--from-password-file", $"File with its password. Default: {PasswordVariable}, or a prompt");
    private readonly Option<string?> _token = PathOption("--from-token-file", $"File with a bearer token. Default: {TokenVariable}");
    private readonly Option<string?> _authority = PathOption("--from-tls-ca", "PEM file with the authority of that registry's certificate");
    private readonly Option<string?> _certificate = PathOption("--from-tls-cert", "PEM file with your certificate there, for mutual TLS");
    private readonly Option<string?> _key = PathOption("--from-tls-key", "PEM file with the key of that certificate");

    public void AddTo(HelpfulCommand command)
    {
        Array.ForEach<Option>([_url, _user, _password, _token, _authority, _certificate, _key], command.Add);
        command.Check(parse => parse.GetValue(_password) is not null && parse.GetValue(_user) is null, "--from-password-file needs --from-user.");
        command.Check(
            parse => parse.GetValue(_token) is not null && parse.GetValue(_user) is not null, "Pass either --from-user or --from-token-file.");
        command.Check(parse => parse.GetValue(_url)?.Scheme == Uri.UriSchemeHttp && !TlsOf(parse).IsEmpty, "TLS files need --from https://….");
    }

    public RestConnection Open(ParseResult parse, TimeSpan timeout)
    {
        Uri url = parse.GetValue(_url)!;
        try
        {
            AuthenticationHeaderValue? login = LoginOf(parse);
            bool isAllowed = ConnectionArguments.Given(parse).AllowClearTextLogin
                || ClientContext.FromEnvironment(terminal.Environment).AllowClearTextLogin;
            if (login is not null && !isAllowed && url is { Scheme: "http", IsLoopback: false })
            {
                throw ConnectionArguments.RefuseClearText(url);
            }
            return new RestConnection(url, login, TlsOf(parse).Read(), timeout, terminal.Clock);
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message, "Check the files of the options that begin with --from.");
        }
    }

    private static Option<string?> PathOption(string name, string description) => new(name) { Description = description, HelpName = "PATH" };

    // The messages do not quote the address, because it may contain a password.
    private static Uri? ParseUrl(ArgumentResult result)
    {
        if (!Uri.TryCreate(result.Tokens[0].Value, UriKind.Absolute, out Uri? url)
            || url is not { Scheme: "http" or "https", Query: "", Fragment: "" })
        {
            result.AddError("--from must be an address such as https://registry:8081.");
        }
        else if (url.UserInfo.Length > 0)
        {
            result.AddError("--from must not contain a login. Pass --from-user and --from-password-file.");
        }
        return url;
    }

    private TlsFiles TlsOf(ParseResult parse) =>
        new(parse.GetValue(_certificate) ?? "", parse.GetValue(_key) ?? "", parse.GetValue(_authority) ?? "");

    private AuthenticationHeaderValue? LoginOf(ParseResult parse)
    {
        if (parse.GetValue(_user) is { } user)
        {
            string password = SecretOf(parse.GetValue(_password), PasswordVariable) ?? terminal.AskForSecret?.Invoke($"Password of {user}: ")
                ?? throw new CommandException(
                    ExitCode.Usage, $"The user {user} needs a password.", $"Pass --from-password-file, or set {PasswordVariable}.");
            return new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
        }
        return SecretOf(parse.GetValue(_token), TokenVariable)?.Trim() switch
        {
            null => null,
            { Length: > 0 } token when !token.AsSpan().ContainsAnyExceptInRange('!', '~') => new("Bearer", token),
            _ => throw new InvalidDataException("The token must be one word of ASCII."),
        };
    }

    private string? SecretOf(string? path, string variable) =>
        path is { Length: > 0 } ? TextInput.ReadSecret(path) : terminal.Environment(variable) is { Length: > 0 } secret ? secret : null;
}
