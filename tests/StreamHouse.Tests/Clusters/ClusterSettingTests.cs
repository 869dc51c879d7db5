using System.Text;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>What a node makes of its own settings, before it calls any other.</summary>
public sealed class ClusterSettingTests
{
    [Theory]
    [InlineData("Cluster:Voters=2", "must be 1, 3 or 5")]
    [InlineData("Cluster:Voters=4", "An even number")]
    [InlineData("Cluster:Voters=0", "must be 1, 3 or 5")]
    [InlineData("Cluster:Seeds", "a cluster needs the peer ports of its first nodes")]
    [InlineData("Peers:SecretPath", "openssl rand")]
    [InlineData("Mode", "Set Mode=Cluster too")]
    public async Task A_wrong_setting_is_explained_before_the_folder_is_created(string setting, string advice)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);

        await cluster.ShouldRefuseAsync("a", [setting], ExitCode.InvalidConfiguration, advice);

        Directory.Exists(cluster.Site.PathOf("a")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("a,b:7", "a:50052 b:7")]
    [InlineData(" Node-1:7 ;node-2:007,\r\n", "node-1:7 node-2:7")]
    [InlineData("::1 [0:0::2]:7 [::3]", "[::1]:50052 [::2]:7 [::3]:50052")]
    [InlineData("127.0.0.1,127.0.0.2:7", "127.0.0.1:50052 127.0.0.2:7")]
    public void Seeds_get_one_spelling(string seeds, string expected)
    {
        using ClusterSite site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);

        ClusterSettings.OptionsOf(site.SurroundingsOf("a", $"Cluster:Seeds={seeds}").Settings, 1).Seeds.ShouldBe(expected.Split(' '));
    }

    [Theory]
    [InlineData("http://a:7", "is not a host and a port")]
    [InlineData("a:", "is not a host and a port")]
    [InlineData(":7", "is not a host and a port")]
    [InlineData("a:0", "is not a host and a port")]
    [InlineData("a:65536", "is not a host and a port")]
    [InlineData("50052", "is not a host and a port")]
    [InlineData("0.0.0.0:7", "is not a host and a port")]
    [InlineData("a,A:50052", "a:50052 is listed twice")]
    public void A_seed_that_is_no_address_is_named(string seeds, string problem)
    {
        using ClusterSite site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);

        Should.Throw<Exception>(() => site.SurroundingsOf("a", $"Cluster:Seeds={seeds}")).Message.ShouldContain(problem);
    }

    [Theory]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\n\n")]
    public void The_byte_order_mark_and_the_line_end_of_a_secret_do_not_count(string encoding, string end)
    {
        using ClusterSite site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);
        File.WriteAllText(site.PathOf("other"), ClusterSite.Secret + end, Encoding.GetEncoding(encoding));

        SecretFile.Read(site.PathOf("other")).ShouldBe(SecretFile.Read(site.PathOf("secret")));
    }

    [Fact]
    public void A_secret_of_raw_bytes_is_refused_because_decoding_would_make_them_alike()
    {
        using ClusterSite site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);
        File.WriteAllBytes(site.PathOf("one"), [.. Enumerable.Repeat((byte)0x80, 32)]);

        Should.Throw<StartupException>(() => SecretFile.Read(site.PathOf("one"))).Message.ShouldContain("is not text");
    }

    [Theory]
    [InlineData("", "must have 16 to")]
    [InlineData("short                    \n", "must have 16 to")]
    [InlineData(null, "cannot be read")]
    public async Task A_secret_that_is_short_or_missing_is_refused(string? content, string problem)
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        string path = cluster.Site.PathOf("other");
        if (content is not null)
        {
            await File.WriteAllTextAsync(path, content);
        }

        await cluster.ShouldRefuseAsync("a", [$"Peers:SecretPath={path}"], ExitCode.InvalidConfiguration, problem, path, "openssl rand");
    }
}
