using System.CommandLine;
using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>Asks the server for details that improve a message. It waits three seconds at most, and ignores errors.</summary>
internal static class SideQuestion
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(3);

    /// <summary>Returns null if the server gives no answer.</summary>
    public static async Task<T?> AskAsync<T>(
        ParseResult parse, Terminal terminal, Func<StreamHouseClient, CancellationToken, Task<T?>> ask, CancellationToken ct)
        where T : class
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        TimeSpan timeout = terminal.CallTimeout ?? TimeLimit;
        limit.CancelAfter(timeout);
        try
        {
            StreamHouseClientOptions options = ConnectionArguments.Resolve(parse, terminal, isQuiet: true);

            // A probe fails at once if no server runs. The client alone would retry.
            if (await ServerProbe.RunAsync(new Uri(options.Addresses[0]), options.TlsFiles, timeout, limit.Token) != ProbeResult.Grpc)
            {
                return null;
            }
            await using StreamHouseClient client = new(options with { CallTimeout = timeout });
            return await ask(client, limit.Token);
        }
        catch (Exception e) when (e is StreamHouseException or CommandException or InvalidOperationException or OperationCanceledException)
        {
            return null;
        }
    }
}
