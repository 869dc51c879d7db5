using System.CommandLine;
using System.CommandLine.Parsing;

namespace StreamHouse.Cli.Shell;

/// <summary>The options that all commands share.</summary>
internal sealed class GlobalOptions
{
    public const string AddressName = "--addr";
    public const int DefaultPort = 50051;
    public const string DefaultAddress = "http://127.0.0.1:50051";
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(15);

    public GlobalOptions(Terminal terminal)
    {
        Terminal = terminal;
        Address = new Option<string>(AddressName, "-a")
        {
            Description = $"gRPC address of the server. Default: STREAMHOUSE_ADDR, the current context, or {DefaultAddress}",
            HelpName = "URL",
            Recursive = true,
            CustomParser = Parse,
        };
        Timeout = new Option<TimeSpan?>("--timeout")
        {
            Description = "How long to wait for a response, such as 500ms or 1m. Default: 15s",
            HelpName = "TIME",
            Recursive = true,
            CustomParser = result => TimeText.ParseDuration(result),
        };
    }

    public Terminal Terminal { get; }

    public Option<string> Address { get; }

    /// <summary>How long to wait for a response. Null means <see cref="DefaultTimeout"/>.</summary>
    public Option<TimeSpan?> Timeout { get; }

    /// <summary>
    /// Converts a text to an address with scheme and port. <c>host</c> means <c>http://host:50051</c>. Returns false if it is not an address.
    /// </summary>
    public static bool TryNormalize(string text, out string address)
    {
        address = text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}";
        if (!Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https") || uri.Host.Length == 0)
        {
            return false;
        }
        address = Format(HasPort(address) ? uri : new UriBuilder(uri) { Port = DefaultPort }.Uri);
        return true;
    }

    /// <summary>Formats an address with its port, even if that is the standard port of the scheme.</summary>
    public static string Format(Uri address) => $"{address.Scheme}://{address.Host}:{address.Port}";

    // Uri does not tell whether port 80 was written or assumed. An IPv6 address has colons inside its brackets.
    private static bool HasPort(string address)
    {
        string host = address[(address.IndexOf("://", StringComparison.Ordinal) + 3)..].Split('/')[0];
        return host.LastIndexOf(':') > host.LastIndexOf(']');
    }

    private static string? Parse(ArgumentResult result)
    {
        if (TryNormalize(result.Tokens[0].Value, out string address))
        {
            return address;
        }
        result.AddError($"'{result.Tokens[0].Value}' is not an address such as {DefaultAddress}.");
        return null;
    }
}
