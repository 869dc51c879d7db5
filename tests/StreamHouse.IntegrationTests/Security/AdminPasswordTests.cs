using System.Net;
using System.Net.Sockets;
using StreamHouse.Hosting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

public sealed class AdminPasswordTests
{
    [Theory]
    [InlineData("Security:CreateAdmin=false", HttpStatusCode.Unauthorized)]
    [InlineData("Security:CreateAdmin=true", HttpStatusCode.Unauthorized)]
    [InlineData("Security:Logins=false", HttpStatusCode.OK)]
    public async Task Password_turns_logins_on_unless_they_are_turned_off(string setting, HttpStatusCode ofStranger)
    {
        await using EmbeddedServer server = await TestSite.Quiet.With("Security:AdminPassword=admin-secret", setting).StartEmbeddedAsync();
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = server.Http };

        (await http.GetAsync("/v1/topics")).StatusCode.ShouldBe(ofStranger);
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("admin:admin-secret"u8));
        (await http.GetAsync("/v1/topics")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Admin_has_the_given_password_before_a_port_is_open()
    {
        using TempFolder folder = new();
        await using PortWatch output = new(FreePorts.Next());
        StreamHouseServerOptions options = TestSite.Quiet.In(folder.Path)
            .With($"HttpPort={output.Port}", "Security:AdminPassword=admin-secret", "Security:CreateAdmin=true").ToOptions(output: output);

        await using (await StreamHouseServer.StartAsync(options))
        {
            await output.WriteLineAsync("Started.");
        }

        output.ToString().ShouldBe("closed: The user admin has the password of Security:AdminPassword.\nopen: Started.\n");
    }

    /// <summary>Begins each line with the state of a port.</summary>
    private sealed class PortWatch(int port) : StringWriter
    {
        public int Port => port;

        public override Task WriteLineAsync(ReadOnlyMemory<char> buffer, CancellationToken cancellationToken = default) => WriteLineAsync($"{buffer}");

        public override async Task WriteLineAsync(string? value)
        {
            using TcpClient client = new();
            bool isOpen = await Record.ExceptionAsync(() => client.ConnectAsync(IPAddress.Loopback, port)) is null;
            await WriteAsync($"{(isOpen ? "open" : "closed")}: {value}\n");
        }
    }
}
