using StreamHouse.Client;
using StreamHouse.IntegrationTests.Security;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

public sealed class MirrorRightsTests
{
    [Fact]
    public async Task Status_hides_topics_without_a_right_and_a_reset_needs_no_right_on_its_masked_branch()
    {
        await using Region east = new("east", TestSite.Quiet.With(BackgroundWork.Checkpoints));
        await east.StartAsync();
        await east.CreateAsync("orders", "a");
        await east.CreateAsync("salaries", "b");
        await using EmbeddedServer west = await TestSite.Quiet.With(BackgroundWork.Checkpoints)
            .With(east.Link, "Security:CreateAdmin=true", $"Security:AdminPassword={SecuredServer.LoginOf("admin").Password}")
            .StartEmbeddedAsync();
        await using StreamHouseClient admin = Connect("admin");
        await admin.Mirrors.CreatePatternAsync(".*", "east");
        await admin.Records.SetMasksAsync("orders", new RecordMasks { Paths = ["$.card"] });
        await admin.Security.AddUserAsync("alice", SecuredServer.LoginOf("alice").Password);
        await admin.Security.AddAclsAsync(
        [
            new("User:alice", AccessOperation.Alter, AccessResource.Cluster, "kafka-cluster"),
            new("User:alice", AccessOperation.Describe, AccessResource.Topic, "orders"),
        ]);
        await using StreamHouseClient alice = Connect("alice");

        MirrorsInfo seen = await alice.Mirrors.ListAsync();
        MirrorRestartInfo reset = await alice.Mirrors.ResetAsync("orders");

        seen.Mirrors.Select(mirror => mirror.Topic).ShouldBe(["orders"]);
        (await admin.Mirrors.ListAsync()).Mirrors.Select(mirror => mirror.Topic).ShouldBe(["orders", "salaries"]);
        (await admin.Records.GetRulesAsync(reset.Branch!)).Masks.Paths.ShouldBe(["$.card"]);

        StreamHouseClient Connect(string user) =>
            new(new StreamHouseClientOptions { Addresses = [west.Grpc.ToString()], Login = SecuredServer.LoginOf(user) });
    }
}
