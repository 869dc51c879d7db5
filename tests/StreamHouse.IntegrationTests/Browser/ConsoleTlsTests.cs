using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class ConsoleTlsTests(ConsoleFixture fixture, S3Server s3) : BrowserTest(fixture), IClassFixture<S3Server>
{
    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Console_reaches_other_agents_when_all_ports_have_tls_and_grpc_demands_certificates()
    {
        using TempFolder folder = new();
        using TestAuthority servers = new(folder.Path, "servers"), clients = new(folder.Path, "clients");
        string database = await PostgresServer.CreateDatabaseAsync();
        await using ServerProcess one = await StartAsync("one");
        await using ServerProcess two = await StartAsync("two");

        // Only one of them leads the audit topic.
        foreach (ServerProcess agent in (ServerProcess[])[one, two])
        {
            ConsoleTab tab = await OpenAsync("/audit", "admin", agent.Http);
            await Expect(tab.Row("super user")).ToBeVisibleAsync();
            await tab.Page.CloseAsync();
        }
        await Task.WhenAll(one.KillAsync(), two.KillAsync());

        Task<ServerProcess> StartAsync(string name)
        {
            string data = Directory.CreateDirectory(Path.Combine(folder.Path, name)).FullName;
            (string certificate, string key) = servers.Issue(name);
            string[] settings =
            [
                .. ConsoleFleetTests.Logins, "Mode=Distributed", $"Cluster:AgentId={name}",
                $"EndpointsFile={data}/endpoints.json", "Peers:Port=0",
                $"TlsCertificatePath={certificate}", $"TlsKeyPath={key}", $"Grpc:TlsAuthorityPath={clients.Path}",
                $"Peers:TlsCertificatePath={certificate}", $"Peers:TlsKeyPath={key}", $"Peers:TlsAuthorityPath={servers.Path}",
            ];
            return TestSite.Busy.In(data)
                .With(settings)
                .StartProcessAsync(new Dictionary<string, string>(s3.Environment) { ["DATABASE_URL"] = database });
        }
    }
}
