using System.Net;
using Amazon.Runtime;
using Amazon.S3;
using Microsoft.Extensions.Logging.Abstractions;
using Polly;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Objects;

/// <summary>Which bodies get a hash over HTTPS. The store is a handler, so nothing is sent.</summary>
public sealed class S3SignatureTests : IDisposable
{
    private const string Endpoint = "https://127.0.0.1:1";

    private readonly Store _store = new();
    private readonly AmazonS3Client _client;
    private readonly S3Writer _writer;

    public S3SignatureTests()
    {
        _client = new AmazonS3Client(
            new BasicAWSCredentials("id", "secret"),
            new AmazonS3Config
            {
                ServiceURL = Endpoint,
                ForcePathStyle = true,
                MaxErrorRetry = 0,
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                HttpClientFactory = new Clients(_store),
            });
        _writer = new S3Writer(
            _client, new S3StoreOptions { Bucket = "bucket", EndpointUrl = Endpoint }, ResiliencePipeline.Empty, ResiliencePipeline.Empty,
            TimeProvider.System, NullLogger.Instance);
    }

    [Fact]
    public async Task A_body_is_not_hashed()
    {
        await PutAsync();

        _store.AreSigned.ShouldBe([false]);
    }

    [Fact]
    public async Task A_bucket_whose_policy_demands_the_hash_gets_it_from_then_on()
    {
        _store.Allows = isSigned => isSigned;

        await PutAsync();
        await PutAsync();

        _store.AreSigned.ShouldBe([false, true, true]);
    }

    [Fact]
    public async Task A_refusal_with_another_cause_is_reported_and_changes_nothing()
    {
        _store.Allows = _ => false;
        (await Should.ThrowAsync<AmazonS3Exception>(PutAsync)).StatusCode.ShouldBe(HttpStatusCode.Forbidden);

        _store.Allows = _ => true;
        await PutAsync();

        _store.AreSigned.ShouldBe([false, true, false]);
    }

    public void Dispose()
    {
        _client.Dispose();
        _store.Dispose();
    }

    private Task PutAsync() => _writer.PutAsync("a", [new byte[1000]], progress: null, storageClass: "", Ct);

    private sealed class Clients(Store store) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => new(store, disposeHandler: false);

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;
    }

    private sealed class Store : HttpMessageHandler
    {
        public List<bool> AreSigned { get; } = [];

        public Func<bool, bool> Allows { get; set; } = _ => true;

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (await request.Content!.ReadAsByteArrayAsync(cancellationToken)).Length.ShouldBe(1000);
            AreSigned.Add(request.Headers.GetValues("x-amz-content-sha256").Single() != "UNSIGNED-PAYLOAD");
            return new(Allows(AreSigned[^1]) ? HttpStatusCode.OK : HttpStatusCode.Forbidden);
        }
    }
}
