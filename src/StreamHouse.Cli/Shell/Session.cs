using System.CommandLine;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Rpc.Tls;

namespace StreamHouse.Cli.Shell;

/// <summary>Creates the client of a command after checking that a server answers.</summary>
internal static class Session
{
    /// <summary>The first request of a process is slow. A short timeout must not make the address look wrong.</summary>
    private static readonly TimeSpan ProbeTimeMin = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Connects to the server. Checks the address first, because the client alone would retry until its timeout before reporting an error.
    /// </summary>
    /// <exception cref="CommandException">No gRPC server answers at the address. The message names the likely cause.</exception>
    public static async Task<StreamHouseClient> OpenAsync(
        ParseResult parse, GlobalOptions globals, CancellationToken ct, int connections = 1, ILogger? producers = null) => new(
        await ProbeAsync(parse, globals, ct) with { ConnectionsPerAddress = connections },
        new OutageLog(parse.InvocationConfiguration.Error) { Producers = producers });

    /// <summary>Connects for calls that export or load all metadata. Without <c>--timeout</c>, they may take four minutes.</summary>
    public static async Task<StreamHouseClient> OpenPatientlyAsync(ParseResult parse, GlobalOptions globals, CancellationToken ct) => new(
        await ProbeAsync(parse, globals, ct) with { CallTimeout = parse.GetValue(globals.Timeout) ?? TimeSpan.FromMinutes(4) },
        new OutageLog(parse.InvocationConfiguration.Error));

    /// <summary>Checks the address like <see cref="OpenAsync"/>, and returns the options for a client.</summary>
    public static async Task<StreamHouseClientOptions> ProbeAsync(ParseResult parse, GlobalOptions globals, CancellationToken ct)
    {
        StreamHouseClientOptions options = ConnectionArguments.Resolve(parse, globals.Terminal);
        Uri server = new(options.Addresses[0]);
        TlsFiles tls = options.TlsFiles;
        TimeSpan timeout = parse.GetValue(globals.Timeout) ?? globals.Terminal.CallTimeout ?? GlobalOptions.DefaultTimeout;
        ProbeResult found = await ServerProbe.RunAsync(server, tls, timeout > ProbeTimeMin ? timeout : ProbeTimeMin, ct);
        if (found != ProbeResult.Grpc)
        {
            Uri clear = new UriBuilder(server) { Scheme = Uri.UriSchemeHttp }.Uri;
            if (server.Scheme == Uri.UriSchemeHttps && await ServerProbe.RunAsync(clear, tls, ct) == ProbeResult.Grpc)
            {
                throw new CommandException(
                    ExitCode.Unreachable, $"The server at {GlobalOptions.Format(clear)} does not use TLS.", $"Pass --addr {GlobalOptions.Format(clear)}.");
            }
            throw new CommandException(ExitCode.Unreachable, Describe(server, found), await AdviseAsync(server, tls, found, ct));
        }
        return options with { CallTimeout = timeout };
    }

    private static string Describe(Uri server, ProbeResult found) => found switch
    {
        ProbeResult.Untrusted => $"The certificate of {GlobalOptions.Format(server)} is not trusted.",
        ProbeResult.SomethingElse when server.Scheme == Uri.UriSchemeHttps =>
            $"{GlobalOptions.Format(server)} refuses this client, or is not a gRPC port{KnownPort(server.Port)}.",
        ProbeResult.SomethingElse => $"Port {server.Port} of {server.Host} is not a gRPC port{KnownPort(server.Port)}.",
        ProbeResult.UnknownHost => $"The host name '{server.Host}' cannot be resolved.",
        ProbeResult.Refused => $"No server runs at {GlobalOptions.Format(server)}: the connection was refused.",
        _ => $"{GlobalOptions.Format(server)} does not answer.",
    };

    private static string KnownPort(int port) => port switch
    {
        8080 => " (StreamHouse serves HTTP there)",
        9092 => " (StreamHouse serves Kafka clients there)",
        _ => "",
    };

    private static async Task<string> AdviseAsync(Uri server, TlsFiles tls, ProbeResult found, CancellationToken ct)
    {
        if (found == ProbeResult.UnknownHost)
        {
            return "Check the spelling of --addr or STREAMHOUSE_ADDR.";
        }
        if (found == ProbeResult.Untrusted)
        {
            return $"Pass its authority with --tls-ca. The certificate must name '{server.Host}' and must not have expired.";
        }
        if (found == ProbeResult.SomethingElse && await ServerProbe.FindGrpcAddressAsync(server, ct) is { } address)
        {
            return $"This is the HTTP port. Pass the address of the gRPC port: --addr {address}.";
        }
        if (found == ProbeResult.SomethingElse && server.Scheme == Uri.UriSchemeHttps)
        {
            return "With mutual TLS, pass your certificate with --tls-cert and --tls-key. The server's log says why it refuses a client.";
        }
        Uri secure = new UriBuilder(server) { Scheme = Uri.UriSchemeHttps }.Uri;
        if (found == ProbeResult.SomethingElse && await ServerProbe.RunAsync(secure, tls, ct) is ProbeResult.Grpc or ProbeResult.Untrusted)
        {
            return $"This port uses TLS: pass --addr {GlobalOptions.Format(secure)}.";
        }
        Uri usual = new UriBuilder(server) { Port = GlobalOptions.DefaultPort }.Uri;
        if (server != usual && found != ProbeResult.Silent && await ServerProbe.RunAsync(usual, tls, ct) == ProbeResult.Grpc)
        {
            return $"The gRPC port is {usual.Port}: pass --addr {GlobalOptions.Format(usual)}.";
        }
        return found switch
        {
            ProbeResult.SomethingElse => $"Pass the gRPC port of the server with --addr. It is the server's --grpc-port, {usual.Port} by default.",
            ProbeResult.Silent => "Check the address, and that no firewall blocks the port. For a busy server, raise --timeout.",
            _ => FailureReport.StartHint,
        };
    }
}
