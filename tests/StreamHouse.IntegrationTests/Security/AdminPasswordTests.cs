using System.Net;
using System.Net.Sockets;
using StreamHouse.Hosting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

public sealed class AdminPasswordTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_that_protects_nothing_causes_a_warning(bool createsAdmin)
    {
        await using EmbeddedServer server =
            await TestSite.Quiet.With("Security:AdminPassword=admin-secret", $"Security:CreateAdmin={createsAdmin}").StartEmbeddedAsync();

        server.Log.Contains("Security:AdminPassword has no effect").ShouldBe(!createsAdmin, server.Log);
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

        public override async Task WriteLineAsync(string? value)
        {
            using TcpClient client = new();
            bool isOpen = await Record.ExceptionAsync(() => client.ConnectAsync(IPAddress.Loopback, port)) is null;
            await WriteAsync($"{(isOpen ? "open" : "closed")}: {value}\n");
        }
    }
}
