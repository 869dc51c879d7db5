using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Security;

/// <summary>How a real server starts with and without logins.</summary>
public sealed class ProtectedStartTests : FolderTest
{
    // The server ends before it opens a port, so nothing listens beyond loopback.
    [Theory]
    [InlineData("Bind=0.0.0.0", "gRPC at 0.0.0.0")]
    [InlineData("Kafka:Listeners=outside://0.0.0.0:0", "Kafka at 0.0.0.0")]
    public async Task Listener_beyond_loopback_without_logins_ends_the_start(string setting, string named)
    {
        await using ServerProcess server = TestSite.Quiet.In(Folder).With(setting).LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);

        server.Log.ShouldContain(named);
        server.Log.ShouldContain("start with --create-admin");
        server.Log.ShouldContain("set Security:AllowAnonymous=true");
    }

    [Fact]
    public async Task Password_of_the_first_administrator_is_printed_once_and_is_stored_nowhere()
    {
        string first = await RunAsync(null, "--create-admin");
        (await RunAsync(first, "--create-admin")).ShouldBeEmpty();
        (await RunAsync(first)).ShouldBeEmpty("logins stay on without the option");
        string second = await RunAsync(null, "--reset-admin");

        second.ShouldNotBe(first);
        Directory.GetFiles(Folder, "*", SearchOption.AllDirectories)
            .Where(file => File.ReadAllBytes(file).AsSpan().IndexOf(Encoding.ASCII.GetBytes(second)) >= 0).ShouldBeEmpty();
    }

    // Logs in with the given password, or with the printed one. Then it kills the server, and returns the printed password.
    private async Task<string> RunAsync(string? password, params string[] args)
    {
        await using ServerProcess server = await TestSite.Quiet.In(Folder).StartProcessAsync(args: args);
        if (password is null)
        {
            await server.WaitForLogAsync("not shown again");
        }
        string printed = Regex.Match(server.Log, @"not shown again: (\w+)").Groups[1].Value;
        LoginOptions login = new() { User = "admin", Password = password ?? printed };
        await using StreamHouseClient admin = new(new StreamHouseClientOptions { Addresses = [server.Grpc.ToString()], Login = login });
        await using StreamHouseClient stranger = new(server.Grpc.ToString());

        (await admin.Security.WhoAmIAsync()).IsSuperUser.ShouldBeTrue();
        (await Should.ThrowAsync<StreamHouseException>(stranger.Security.WhoAmIAsync())).Code.ShouldBe(StreamHouseErrorCode.Unauthenticated);
        return printed;
    }
}
