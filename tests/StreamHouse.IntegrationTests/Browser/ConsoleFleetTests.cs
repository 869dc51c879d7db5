using System.Net;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Security;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser;

[Long("It starts a fleet of its own.")]
public sealed class ConsoleFleetTests(ConsoleFixture fixture, S3Server s3) : BrowserTest(fixture), IClassFixture<S3Server>
{
    internal static readonly string[] Logins = ["Security:CreateAdmin=true", "Security:AdminPassword=admin-secret"];

    [Fact]
    public async Task Open_page_moves_to_the_last_node_when_its_own_and_another_are_killed()
    {
        await using TestFleet fleet = await TestSite.Busy.With(Logins).StartFleetAsync(s3, nodes: 3);
        (FleetNode first, FleetNode last) = (fleet.Nodes[0], fleet.Nodes[1]);
        await using StreamHouseClient admin = new(new StreamHouseClientOptions
        {
            Addresses = [last.Grpc], Login = SecuredServer.LoginOf("admin"), CallTimeout = TimeSpan.FromMinutes(1),
        });
        await admin.Admin.CreateTopicAsync(new NewTopic("fleet.before") { Partitions = 6 });

        // The guide's nginx sends the login, the page, its files and its WebSocket to the first two nodes in turn.
        await using (LoadBalancer nginx = await LoadBalancer.StartNginxAsync(fleet))
        {
            ConsoleTab balanced = await OpenAsync("/audit", "admin", nginx.Http);
            await Expect(balanced.Row("fleet.before")).ToBeVisibleAsync();
            await balanced.Page.CloseAsync();
        }

        // This address leads to one node at a time, so the test knows which one has the tab.
        IPEndPoint address = new(IPAddress.Loopback, FreePorts.Next());
        ConsoleTab tab;
        using (new TcpProxy(first.Http.Port, address))
        {
            tab = await OpenAsync("/audit", "admin", new Uri($"http://{address}"));
            tab.ExpectedErrors.AddRange(ConsoleHostingTests.ConnectionErrors);
            await tab.Field("Contains").FillAsync("fleet.");
            await tab.Field("Contains").PressAsync("Enter");
            await Expect(tab.Row("")).ToHaveCountAsync(1);

            await Task.WhenAll(first.KillAsync(), fleet.Nodes[2].KillAsync());
            await Expect(tab.Page.Locator("#connection")).ToContainTextAsync("Reconnecting");
        }
        using TcpProxy moved = new(last.Http.Port, address);
        await admin.Admin.CreateTopicAsync(new NewTopic("fleet.after"));

        await Expect(tab.Row("fleet.after")).ToBeVisibleAsync();
        await Expect(tab.Field("Contains")).ToHaveValueAsync("fleet.");
        await Expect(tab.Button("Log out admin")).ToBeVisibleAsync();
        await Expect(tab.Page.Locator("#connection")).ToBeHiddenAsync();
        await tab.Page.CloseAsync();
    }
}
