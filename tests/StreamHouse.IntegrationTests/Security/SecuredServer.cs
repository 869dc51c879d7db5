using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>A server with logins. It has the users admin, alice and bob. A password is the name followed by <c>-secret</c>.</summary>
internal sealed class SecuredServer(IRunningServer running, string authority) : IAsyncDisposable
{
    public IRunningServer Running => running;

    public StreamHouseClient Admin { get; } =
        new(new StreamHouseClientOptions { Addresses = [running.Grpc.ToString()], Login = LoginOf("admin"), TlsAuthorityPath = authority });

    public static LoginOptions LoginOf(string user) => new() { User = user, Password = $"{user}-secret" };

    public static async Task<SecuredServer> StartAsync(TestSite site, bool isProcess = false)
    {
        site = site.WithDefaults("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret", "Groups:InitialRebalanceDelay=1ms");
        SecuredServer server = new(
            isProcess ? await site.StartProcessAsync() : await site.StartEmbeddedAsync(),
            site.Given.FirstOrDefault(s => s.StartsWith("TlsAuthorityPath=", StringComparison.Ordinal))?.Split('=', 2)[1] ?? "");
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
        await running.DisposeAsync();
    }
}
