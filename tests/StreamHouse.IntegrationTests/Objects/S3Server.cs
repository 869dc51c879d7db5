using Amazon.Runtime;
using Amazon.S3;
using StreamHouse.Storage.Objects;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>A bucket of a real S3 server, for the tests of one class.</summary>
public sealed class S3Server(S3Gateway gateway) : IAsyncLifetime
{
    public string Bucket { get; } = gateway.NextBucket();

    public string Endpoint { get; private set; } = null!;

    public S3StoreOptions Options => new()
    {
        Bucket = Bucket,
        EndpointUrl = Endpoint,
        AccessKeyId = "TESTKEY",
        SecretAccessKey = "TESTSECRET",
        AllowHttp = true,
    };

    /// <summary>The environment variables that make a server use the bucket.</summary>
    public Dictionary<string, string> Environment => new()
    {
        ["STREAMHOUSE_BUCKET"] = Bucket,
        ["AWS_ENDPOINT_URL"] = Endpoint,
        ["AWS_ACCESS_KEY_ID"] = "TESTKEY",
        ["AWS_SECRET_ACCESS_KEY"] = "TESTSECRET",
        ["AWS_ALLOW_HTTP"] = "true",
    };

    /// <summary>The settings that make an embedded server use the bucket.</summary>
    public IEnumerable<string> Settings =>
        [$"S3:Bucket={Bucket}", $"S3:EndpointUrl={Endpoint}", "S3:AccessKeyId=TESTKEY", "S3:SecretAccessKey=TESTSECRET", "S3:AllowHttp=true"];

    public async ValueTask InitializeAsync()
    {
        Endpoint = await gateway.Endpoint;
        using var client = new AmazonS3Client(
            new BasicAWSCredentials("TESTKEY", "TESTSECRET"),
            new AmazonS3Config { ServiceURL = Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1" });
        await client.PutBucketAsync(Bucket);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
