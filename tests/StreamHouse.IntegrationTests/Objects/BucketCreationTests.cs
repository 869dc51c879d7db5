using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>Several servers create the bucket at once. SeaweedFS tells all but one that the name is taken, as if by another account.</summary>
public sealed class BucketCreationTests
{
    [Fact]
    public Task A_bucket_that_another_server_has_just_created_is_used() => Should.NotThrowAsync(LoseTheRaceAsync(200, "<ListBucketResult/>"));

    [Fact]
    public Task A_bucket_of_another_account_is_refused() => Should.ThrowAsync<ObjectStoreException>(LoseTheRaceAsync(403, Error("AccessDenied")));

    private static string Error(string code) => $"<Error><Code>{code}</Code><Message>says the test</Message></Error>";

    private static async Task LoseTheRaceAsync(int listStatus, string listBody)
    {
        string endpoint = $"http://127.0.0.1:{FreePorts.Next()}/";
        using HttpListener server = new() { Prefixes = { endpoint } };
        server.Start();
        S3StoreOptions options = new() { Bucket = "events", EndpointUrl = endpoint, AllowHttp = true, AccessKeyId = "a", SecretAccessKey = "b" };
        using S3ObjectStore store = new(options, TimeProvider.System, NullLogger<S3ObjectStore>.Instance);
        Task creating = store.CreateBucketAsync(TestContext.Current.CancellationToken);
        (int, string)[] responses = [(404, Error("NoSuchBucket")), (409, Error("BucketAlreadyExists")), (listStatus, listBody)];
        foreach ((int status, string body) in responses)
        {
            using HttpListenerResponse response = (await server.GetContextAsync().WaitAsync(Eventually.Limit)).Response;
            (response.StatusCode, response.ContentLength64, response.KeepAlive) = (status, body.Length, false);
            await response.OutputStream.WriteAsync(Encoding.ASCII.GetBytes(body));
        }
        await creating;
    }
}
