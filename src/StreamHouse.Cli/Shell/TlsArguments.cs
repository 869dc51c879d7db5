using System.CommandLine;
using StreamHouse.Client;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.Shell;

/// <summary>The options that name the files for TLS. All commands have them.</summary>
internal static class TlsArguments
{
    private const string Authority = "--tls-ca";
    private const string Certificate = "--tls-cert";
    private const string Key = "--tls-key";

    /// <summary>Adds the options.</summary>
    public static void AddTo(RootCommand root, Terminal terminal)
    {
        Add(Authority, "STREAMCTL_TLS_CA", "PEM file with the authority of the server's certificate");
        Add(Certificate, "STREAMCTL_TLS_CERT", "PEM file with your certificate, for mutual TLS");
        Add(Key, "STREAMCTL_TLS_KEY", "PEM file with the key of your certificate");

        void Add(string name, string variable, string description) => root.Add(new Option<string>(name)
        {
            Description = $"{description}. Default: {variable}",
            HelpName = "PATH",
            Recursive = true,
            DefaultValueFactory = terminal.Environment(variable) is { Length: > 0 } path ? _ => path : null,
        });
    }

    /// <summary>Whether this is one of the options.</summary>
    public static bool Contains(Option option) => option.Name is Authority or Certificate or Key;

    /// <summary>Returns the files of a command line.</summary>
    public static TlsFiles FilesOf(ParseResult parse) =>
        new(parse.GetValue<string>(Certificate) ?? "", parse.GetValue<string>(Key) ?? "", parse.GetValue<string>(Authority) ?? "");

    /// <summary>Returns the options of a client that uses the files.</summary>
    /// <exception cref="CommandException">The files cannot be used, or the address has no TLS.</exception>
    public static StreamHouseClientOptions ClientOptionsOf(string address, TlsFiles files)
    {
        if (!files.IsEmpty && address.StartsWith("http:", StringComparison.Ordinal))
        {
            throw new CommandException(
                ExitCode.Usage, $"TLS files are set, but {address} does not use TLS.", $"Pass --addr https{address["http".Length..]}.");
        }
        try
        {
            files.Read();
        }
        catch (InvalidDataException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message, $"Check {Authority}, {Certificate} and {Key}.");
        }
        return new() { Addresses = [address], TlsAuthorityPath = files.Authority, TlsCertificatePath = files.Certificate, TlsKeyPath = files.Key };
    }
}
