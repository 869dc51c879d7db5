using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>A server process with logins. It has the users admin, alice and bob. A password is the name followed by <c>-secret</c>.</summary>
internal sealed class SecuredServer(ServerProcess process, string authority) : IAsyncDisposable
{
    public ServerProcess Process => process;

    public StreamHouseClient Admin { get; } =
        new(new StreamHouseClientOptions { Addresses = [process.Grpc.ToString()], Login = LoginOf("admin"), TlsAuthorityPath = authority });

    public static LoginOptions LoginOf(string user) => new() { User = user, Password = $"{user}-secret" };

    /// <param name="settings">More settings, as <c>key=value</c>.</param>
    public static async Task<SecuredServer> StartAsync(params string[] settings)
    {
        string[] all = ["Security:AdminPassword=admin-secret", "Groups:InitialRebalanceDelay=1ms", .. settings];
        SecuredServer server = new(
            await ServerProcess.StartAsync(args: ["--create-admin", .. all.SelectMany(s => new[] { "--set", s })]),
            Array.Find(all, s => s.StartsWith("TlsAuthorityPath=", StringComparison.Ordinal))?.Split('=', 2)[1] ?? "");
        try
        {
            await server.Admin.Security.AddUserAsync("alice", "alice-secret");
            await server.Admin.Security.AddUserAsync("bob", "bob-secret");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Admin.DisposeAsync();
        await process.DisposeAsync();
    }
}
