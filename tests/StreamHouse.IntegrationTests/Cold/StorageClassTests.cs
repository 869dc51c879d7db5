using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;
using static StreamHouse.IntegrationTests.Cold.NumberedTopic;

namespace StreamHouse.IntegrationTests.Cold;

/// <summary>The S3 server of the tests has the class STANDARD_IA, and no other.</summary>
public sealed class StorageClassTests(S3Server s3) : IClassFixture<S3Server>
{
    [Theory]
    [InlineData("STANDARD_IA", 1 << 20, "STANDARD_IA")]
    [InlineData("STANDARD_IA", 17 << 20, "STANDARD_IA")]
    [InlineData("ONEZONE_IA", 1 << 20, "STANDARD")]
    [InlineData("ONEZONE_IA", 17 << 20, "STANDARD")]
    public async Task A_cold_object_gets_the_class_or_the_default_with_a_warning(string wanted, int bytes, string stored)
    {
        using LogLines log = new();
        using IBucket bucket = (s3.Options with { ColdStorageClass = wanted }).Open(TimeProvider.System, log);
        string prefix = $"{wanted}-{bytes}/";

        await bucket.PutColdAsync(prefix + "cold", [new byte[bytes]], null, Ct);
        await bucket.PutAsync(prefix + "new", [new byte[1]], Ct);

        (await ListAsync(prefix)).Select(o => (o.StorageClass.Value, o.Size)).ShouldBe([(stored, bytes), ("STANDARD", 1)]);
        log.All.Count(line => line.Contains($"has no storage class {wanted}", StringComparison.Ordinal)).ShouldBe(wanted == stored ? 0 : 1);
    }

    [Fact]
    public async Task A_server_merges_old_records_into_the_class_and_serves_them()
    {
        await using EmbeddedServer server = await StartAsync("STANDARD_IA");
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic(Name)
        {
            Partitions = Partitions, Durability = RecordDurability.Object, Config = new Dictionary<string, string> { ["retention.ms"] = "-1" },
        });
        await using Producer producer = client.CreateProducer();
        string prefix = $"{(await client.Admin.GetStatusAsync()).ClusterId}/data/";
        int end = 0;

        await Eventually.TrueAsync(async () =>
        {
            byte[] value = ValueOf(end++, 150_000);
            await Task.WhenAll(Enumerable.Range(0, Partitions).Select(p => producer.SendAsync(Name, default, value, partition: p).AsTask()));
            return (await ListAsync(prefix)).Exists(o => o.StorageClass == "STANDARD_IA");
        });

        (await ListAsync(prefix)).Where(o => o.StorageClass == "STANDARD_IA").ShouldAllBe(o => o.Key.Contains("/merged/") && o.Size >= 1 << 20);
        await using NumberedReader reader = NumberedReader.OfDotnet(server.Grpc.ToString());
        await reader.UntilAsync(end);
    }

    [Fact]
    public async Task A_server_refuses_an_archive_class() =>
        (await Should.ThrowAsync<StreamHouseServerException>(StartAsync("GLACIER"))).Message.ShouldContain("'GLACIER', an archive class");

    private Task<EmbeddedServer> StartAsync(string storageClass) => TestSite.Busy
        .With(
            $"S3:Bucket={s3.Bucket}", $"S3:EndpointUrl={s3.Endpoint}", "S3:AllowHttp=true", $"S3:AccessKeyId={s3.Options.AccessKeyId}",
            $"S3:SecretAccessKey={s3.Options.SecretAccessKey}", $"S3:ColdStorageClass={storageClass}", "Tail:RetainedBytesMax=0",
            "Merging:Interval=50ms", "Merging:ObjectsMin=2", "Merging:MergedSlicesMax=3")
        .StartEmbeddedAsync();

    private async Task<List<S3Object>> ListAsync(string prefix)
    {
        using AmazonS3Client client = new(
            new BasicAWSCredentials(s3.Options.AccessKeyId, s3.Options.SecretAccessKey),
            new AmazonS3Config { ServiceURL = s3.Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1" });
        return (await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = s3.Bucket, Prefix = prefix }, Ct)).S3Objects ?? [];
    }
}
