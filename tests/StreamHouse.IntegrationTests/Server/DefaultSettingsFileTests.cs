using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>The program starts in a folder that has an <c>appsettings.json</c>.</summary>
public sealed class DefaultSettingsFileTests : FolderTest
{
    [Fact]
    public async Task File_of_a_web_project_is_left_out_with_a_warning()
    {
        Write("""{ "Logging": { "LogLevel": { "Default": "Information" } }, "AllowedHosts": "*" }""");

        await using ServerProcess server = await TestSite.Busy.StartProcessAsync(shell: $"cd '{Folder}'");

        server.Log.ShouldContain("appsettings.json: it has the settings of another .NET program");
    }

    [Theory]
    [InlineData("""{ "AllowedHosts": "*", "Security": { "Logins": true } }""", "AllowedHosts")]
    [InlineData("""{ "Secruity": { "Logins": true } }""", "Secruity:Logins")]
    public async Task File_that_is_meant_for_the_server_must_have_no_unknown_key(string json, string key)
    {
        Write(json);

        await using ServerProcess server =
            TestSite.Busy.LaunchProcess(shell: $"cd '{Folder}'");

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);
        server.Log.ShouldContain($"{key}: there is no such setting");
    }

    private void Write(string json) => File.WriteAllText(Path.Combine(Folder, "appsettings.json"), json);
}
