using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Security;

namespace StreamHouse.IntegrationTests.Browser.Places;

/// <summary>One way to run StreamHouse, with logins. A password is the user's name followed by <c>-secret</c>.</summary>
public abstract class ConsolePlace : IAsyncLifetime
{
    protected static readonly string[] Settings =
        [.. ConsoleFleetTests.Logins, "Metrics:LagInterval=1s", "Groups:InitialRebalanceDelay=1ms"];

    /// <summary>Where the browser goes.</summary>
    public Uri Http { get; protected set; } = null!;

    /// <summary>The HTTP ports of all servers.</summary>
    public IReadOnlyList<Uri> Servers { get; protected set; } = [];

    /// <summary>A client of the super user.</summary>
    public StreamHouseClient Admin => field ??= new(new StreamHouseClientOptions
    {
        Addresses = [$"{Grpc}"], Login = SecuredServer.LoginOf("admin"), TlsAuthorityPath = Authority, CallTimeout = Eventually.Limit,
    });

    protected Uri Grpc { get; set; } = null!;

    protected string Authority { get; set; } = "";

    public abstract ValueTask InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await (Grpc is null ? ValueTask.CompletedTask : Admin.DisposeAsync());
        await StopAsync();
    }

    /// <summary>Runs a line of streamctl as the super user.</summary>
    internal async Task<CliRun> RunAsync(string line)
    {
        Dictionary<string, string> variables = new()
        {
            ["STREAMHOUSE_ADDR"] = Grpc.GetLeftPart(UriPartial.Authority), ["STREAMHOUSE_USER"] = "admin", ["STREAMHOUSE_PASSWORD"] = "admin-secret",
        };
        string[] args = [.. line.Split(' '), .. Authority.Length > 0 ? ["--tls-ca", Authority] : Array.Empty<string>()];
        return (await CliRun.RunWithAsync(variables.GetValueOrDefault, [], args, Ct)).Exits(0);
    }

    protected abstract ValueTask StopAsync();
}
