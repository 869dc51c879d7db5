using Microsoft.AspNetCore.Http;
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
        using MockServer stub = Serve(request =>
        {
            requests.Add($"{request.Method} {request.Path.Value!.TrimEnd('/')}");
            return request.Method == "PUT" ? Error(409, "BucketAlreadyOwnedByYou") : Error(404, "NoSuchBucket");
        });
        using S3ObjectStore store = Open(Options(stub));

        await store.CreateBucketAsync(Ct);

        requests.ShouldBe(["GET /b", "PUT /b"]);
    }

    [Fact]
    public async Task A_conflict_is_an_error_if_the_bucket_cannot_be_used_afterwards()
    {
        using MockServer stub = Serve(
            request => request.Method == "PUT" ? Error(409, "BucketAlreadyExists") : Error(404, "NoSuchBucket"));
        using S3ObjectStore store = Open(Options(stub));

        await Should.ThrowAsync<ObjectStoreException>(store.CreateBucketAsync(Ct));
    }

    [Fact]
    public async Task A_temporary_access_key_is_sent_with_its_session_token()
    {
        string? token = null;
        using MockServer stub = Serve(request =>
        {
            token = request.Headers["x-amz-security-token"];
            return (200, "<ListBucketResult><KeyCount>0</KeyCount></ListBucketResult>");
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
        using MockServer stub = Serve(_ => (200, $"<ListBucketResult><IsTruncated>true</IsTruncated>{token}</ListBucketResult>"));
        using S3ObjectStore store = Open(Options(stub));

        (await Should.ThrowAsync<ObjectStoreException>(store.ListAsync("", null, 5, Ct))).Message.ShouldContain("no new continuation token");
    }

    private static MockServer Serve(Func<HttpRequest, (int Status, string Body)> respond) => new(context =>
    {
        (context.Response.StatusCode, string body) = respond(context.Request);
        context.Response.ContentType = "application/xml";
        return context.Response.WriteAsync(body);
    });

    private static (int Status, string Body) Error(int status, string code) =>
        (status, $"<Error><Code>{code}</Code><Message>says the test</Message></Error>");

    private static S3StoreOptions Options(MockServer stub) =>
        new() { Bucket = "b", EndpointUrl = stub.Endpoint, AllowHttp = true, AccessKeyId = "key", SecretAccessKey = "hidden" };

    private static S3ObjectStore Open(S3StoreOptions options) => new(options, PacedClock.Instance, NullLogger<S3ObjectStore>.Instance);
}
