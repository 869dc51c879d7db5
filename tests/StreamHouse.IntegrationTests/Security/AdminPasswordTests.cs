using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Security;

public sealed class AdminPasswordTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_that_protects_nothing_causes_a_warning(bool createsAdmin)
    {
        await using EmbeddedServer server =
            await EmbeddedServer.StartAsync(null, "Security:AdminPassword=admin-secret", $"Security:CreateAdmin={createsAdmin}");

        server.Log.Contains("Security:AdminPassword has no effect").ShouldBe(!createsAdmin, server.Log);
    }
}
