using StreamHouse.Services.Starting;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Clusters;

/// <summary>Single servers that cannot become the first node of a cluster as they are.</summary>
[Full]
public sealed class GrowthTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_bucket_is_refused_and_the_single_server_keeps_its_folder(bool isDrained)
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.RunSingleServerAsync(isDrained);

        await cluster.ShouldRefuseAsync(
            "a", ClusterSite.SettingsOf(bucket), ExitCode.InvalidConfiguration, "Remove S3:Bucket", "Nothing was changed");

        bucket.Keys.ShouldBeEmpty();
        await cluster.StartAsync("a", TestCluster.Unified);
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task A_single_server_with_a_bucket_grows_only_with_that_bucket()
    {
        using S3Mock bucket = new();
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        cluster.Site.Shared.AddRange(ClusterSite.SettingsOf(bucket));
        await cluster.RunSingleServerAsync(drains: true);

        await cluster.ShouldRefuseAsync("a", ["S3:Bucket"], ExitCode.DataRefused, "wrong bucket or folder");

        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }

    [Fact]
    public async Task A_node_log_without_its_metadata_file_is_refused_and_keeps_its_records()
    {
        await using TestCluster cluster = TestSite.WithoutRetention.CreateCluster(voters: 1);
        await cluster.RunSingleServerAsync(drains: false);
        File.Move(cluster.Site.PathOf("a", "metadata.db"), cluster.Site.PathOf("elsewhere.db"));

        await cluster.ShouldRefuseAsync("a", [], ExitCode.DataRefused, "node log of a single server", "PostgreSQL");

        File.Move(cluster.Site.PathOf("elsewhere.db"), cluster.Site.PathOf("a", "metadata.db"));
        await cluster.StartAsync("a");
        await cluster.ShouldServeAsync("a");
    }
}
