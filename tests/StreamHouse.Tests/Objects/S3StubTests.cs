using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>Requests to S3 and responses that the S3 server of the integration tests does not give.</summary>
public sealed class S3StubTests
{
    [Fact]
    public async Task Several_servers_create_the_bucket_at_once()
    {
        List<string> requests = [];
        using S3Stub stub = new(request =>
        {
            requests.Add($"{request.HttpMethod} {request.Url!.AbsolutePath.TrimEnd('/')}");
            return request.HttpMethod == "PUT" ? S3Stub.Error(409, "BucketAlreadyOwnedByYou") : S3Stub.Error(404, "NoSuchBucket");
        });
        using S3ObjectStore store = Open(Options(stub));

        await store.CreateBucketAsync(Ct);

        requests.ShouldBe(["GET /b", "PUT /b"]);
    }

    [Fact]
    public async Task A_conflict_is_an_error_if_the_bucket_cannot_be_used_afterwards()
    {
        using S3Stub stub = new(
            request => request.HttpMethod == "PUT" ? S3Stub.Error(409, "BucketAlreadyExists") : S3Stub.Error(404, "NoSuchBucket"));
        using S3ObjectStore store = Open(Options(stub));

        await Should.ThrowAsync<ObjectStoreException>(store.CreateBucketAsync(Ct));
    }

    [Fact]
    public async Task A_temporary_access_key_is_sent_with_its_session_token()
    {
        string? token = null;
        using S3Stub stub = new(request =>
        {
            token = request.Headers["x-amz-security-token"];
            return S3Stub.EmptyList;
        });
        using S3ObjectStore store = Open(Options(stub) with { SessionToken = "session" });

        await store.CheckAsync(Ct);

        token.ShouldBe("session");
    }

    [Theory]
    [InlineData("")]
    [InlineData("<NextContinuationToken>same</NextContinuationToken>")]
    public async Task A_listing_that_cannot_continue_fails_instead_of_ending_early(string token)
    {
        using S3Stub stub = new(_ => (200, $"<ListBucketResult><IsTruncated>true</IsTruncated>{token}</ListBucketResult>"));
        using S3ObjectStore store = Open(Options(stub));

        (await Should.ThrowAsync<ObjectStoreException>(store.ListAsync("", null, 5, Ct))).Message.ShouldContain("no new continuation token");
    }

    private static S3StoreOptions Options(S3Stub stub) =>
        new() { Bucket = "b", EndpointUrl = stub.Endpoint, AllowHttp = true, AccessKeyId = "key", SecretAccessKey = "hidden" };

    private static S3ObjectStore Open(S3StoreOptions options) => new(options, PacedClock.Instance, NullLogger<S3ObjectStore>.Instance);
}
