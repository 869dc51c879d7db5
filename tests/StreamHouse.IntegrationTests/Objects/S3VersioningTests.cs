using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Storage.Objects;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>Buckets of a real S3 server that keep what is deleted.</summary>
public sealed class S3VersioningTests(S3Server s3) : IClassFixture<S3Server>, IDisposable
{
    private readonly AmazonS3Client _client = new(
        new BasicAWSCredentials(s3.Options.AccessKeyId, s3.Options.SecretAccessKey),
        new AmazonS3Config
        {
            ServiceURL = s3.Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1",
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        });

    [Fact]
    public async Task A_versioned_bucket_gets_a_warning_and_keeps_no_version_of_the_probe()
    {
        await _client.PutBucketVersioningAsync(new() { BucketName = s3.Bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } }, Ct);

        (await WarningAsync(s3.Options)).ShouldContain("has versioning");

        ((await _client.ListVersionsAsync(s3.Bucket, Ct)).Versions ?? []).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_bucket_with_Object_Lock_works_and_gets_a_warning()
    {
        S3StoreOptions options = s3.Options with { Bucket = $"{s3.Bucket}-locked", MultipartFromBytes = 8 << 20 };
        await _client.PutBucketAsync(new PutBucketRequest { BucketName = options.Bucket, ObjectLockEnabledForBucket = true }, Ct);
        ObjectLockConfiguration locks = new()
        {
            ObjectLockEnabled = ObjectLockEnabled.Enabled,
            Rule = new() { DefaultRetention = new() { Mode = ObjectLockRetentionMode.Compliance, Days = 1 } },
        };
        await _client.PutObjectLockConfigurationAsync(new() { BucketName = options.Bucket, ObjectLockConfiguration = locks }, Ct);
        using IBucket bucket = options.Open(TimeProvider.System, NullLoggerFactory.Instance);

        (await WarningAsync(options)).ShouldContain("Object Lock");
        await bucket.PutAsync("parts", [new byte[9 << 20]], Ct);

        (await bucket.ListAsync("", null, 5, Ct)).Select(o => (o.Key, o.Bytes)).ShouldBe([("parts", 9 << 20)]);
    }

    public void Dispose() => _client.Dispose();

    private static async Task<string> WarningAsync(S3StoreOptions options)
    {
        IReadOnlyList<StoreFinding> findings = await StoreCheck.RunAsync(options, null, TimeProvider.System, Ct);
        findings.ShouldNotContain(f => f.Verdict == StoreVerdict.Fails);

        // Ceph 16 ignores the condition of a write in such buckets, and gets a warning for that too.
        StoreFinding warning =
            findings.Where(f => f.Verdict != StoreVerdict.Holds && f.Requirement != StoreRequirement.ConditionalPut).ShouldHaveSingleItem();
        (warning.Requirement, warning.Verdict).ShouldBe((StoreRequirement.Versioning, StoreVerdict.Warning), warning.ToString());
        return warning.Detail;
    }
}
