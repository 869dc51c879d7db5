using Azure.Storage;
using Azure.Storage.Sas;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Objects;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>The contract, faults and credentials of Azure Blob Storage, against Azurite.</summary>
public sealed class AzureObjectStoreTests(Azurite azurite) : ObjectStoreContract, IAsyncLifetime
{
    private const int InBlocks = (8 << 20) + 7;

    private AzureStoreOptions _options = null!;
    private IBucket? _store;

    protected override IObjectStore Store => _store!;

    protected override int[] Sizes => [0, 1, 300_001, InBlocks];

    public async ValueTask InitializeAsync()
    {
        _options =
            await azurite.CreateContainerAsync() with { BlocksFromBytes = 8 << 20, BlockBytes = 3 << 20, RetryDelay = TimeSpan.FromMilliseconds(10) };
        _store = Open(_options);
    }

    [Theory]
    [InlineData(100_000, "PUT /")]
    [InlineData(InBlocks, "comp=blocklist")]
    public async Task A_write_whose_response_is_lost_is_recognized_as_our_own(int size, string marker)
    {
        using FaultyProxy proxy = new(_options.EndpointUrl!, marker);
        using IBucket store = Open(Through(proxy.Endpoint));
        proxy.Break(StoreFault.LostAnswer, requests: 2);

        await store.PutAsync("lost", [Generate(size)], Ct);

        proxy.Left.ShouldBe(0);
        (await Store.ListAsync("", null, 10, Ct)).Single().Bytes.ShouldBe(size);
        await Should.ThrowAsync<ObjectExistsException>(store.PutAsync("lost", [Generate(size)], Ct));
    }

    [Theory]
    [InlineData(StoreFault.SlowDown)]
    [InlineData(StoreFault.Reset)]
    [InlineData(StoreFault.Stall)]
    [InlineData(StoreFault.LostAnswer)]
    [InlineData(StoreFault.CutBody)]
    public async Task Broken_requests_are_repeated(object fault)
    {
        using FaultyProxy proxy = new(_options.EndpointUrl!);
        using IBucket store = Open(Through(proxy.Endpoint) with { AttemptTimeout = TimeSpan.FromSeconds(2) });
        byte[] content = Generate(100_000);
        byte[] read = new byte[content.Length];

        foreach (Func<Task> call in new Func<Task>[]
        {
            () => store.PutAsync("broken", [content], Ct),
            () => store.ReadAsync("broken", 0, read, Ct),
            async () => (await store.ListAsync("", null, 5, Ct)).ShouldHaveSingleItem(),
        })
        {
            proxy.Break((StoreFault)fault, requests: 1);
            await call();
            proxy.Left.ShouldBe(0);
        }

        read.ShouldBe(content);
    }

    [Fact]
    public async Task Of_concurrent_writers_in_blocks_exactly_one_wins()
    {
        byte[][] contents = [.. Enumerable.Range(1, 3).Select(i => Generate(InBlocks + i))];
        Task[] puts = [.. contents.Select(content => PutAsync("race", [content]))];
        await Task.WhenAll(puts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        puts.Count(p => p.Exception?.InnerException is ObjectExistsException).ShouldBe(2);
        byte[] winner = contents[Array.FindIndex(puts, p => p.IsCompletedSuccessfully)];
        byte[] read = new byte[winner.Length];
        await Store.ReadAsync("race", 0, read, Ct);
        read.SequenceEqual(winner).ShouldBeTrue();
    }

    [Fact]
    public async Task A_key_and_a_SAS_meet_every_requirement()
    {
        foreach (AzureStoreOptions options in new[] { _options, WithSas("rwdl") })
        {
            (await StoreCheck.RunAsync(options, null, TimeProvider.System, Ct)).Where(f => f.Verdict != StoreVerdict.Holds).ShouldBeEmpty();
        }
        (await Store.ListAsync("", null, 1, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_wrong_container_key_SAS_or_address_says_what_to_correct()
    {
        await ShouldFailAsync(_options with { Container = "not-there" }, StoreRequirement.Exists, "STREAMHOUSE_CONTAINER");
        await ShouldFailAsync(_options with { AccountKey = "d3Jvbmc=" }, StoreRequirement.Credentials, "AZURE_STORAGE_KEY");
        await ShouldFailAsync(WithSas("rl"), StoreRequirement.Put, "AZURE_STORAGE_SAS_TOKEN");
        await ShouldFailAsync(WithSas("rwl"), StoreRequirement.Delete, "AZURE_STORAGE_SAS_TOKEN");
        await ShouldFailAsync(WithSas("rwdl", hours: -1), StoreRequirement.Credentials, "valid now");
        using FaultyProxy proxy = new(_options.EndpointUrl!);
        proxy.Break(StoreFault.Reset);
        await ShouldFailAsync(Through(proxy.Endpoint), StoreRequirement.Reachable, "AZURE_STORAGE_SERVICE_ENDPOINT");
    }

    [Fact]
    public async Task What_only_Azure_itself_does_is_handled()
    {
        using MockServer azure = new(context =>
        {
            IQueryCollection query = context.Request.Query;
            context.Response.Headers["x-ms-is-hns-enabled"] = "true";
            context.Response.StatusCode = query.Count == 0 ? 416 : 200;
            context.Response.ContentType = query["comp"] == "list" ? "application/xml" : null;
            string page = query["marker"].ToString() switch
            {
                "" => "<Blobs/><NextMarker>second</NextMarker>",
                _ => "<Blobs><Blob><Name>a</Name><Properties><Content-Length>1</Content-Length></Properties></Blob></Blobs><NextMarker/>",
            };
            return query["comp"] == "list" ? context.Response.WriteAsync($"<EnumerationResults>{page}</EnumerationResults>") : Task.CompletedTask;
        });
        using IBucket store = Open(Through(azure.Endpoint));

        (await store.ListAsync("", null, 5, Ct)).ShouldHaveSingleItem("An empty page with a marker is not the end.");
        (await store.ReadAsync("a", 1, new byte[1], Ct)).ShouldBe(0);
        await ShouldFailAsync(Through(azure.Endpoint), StoreRequirement.ListAfter, "hierarchical namespace");
    }

    public ValueTask DisposeAsync()
    {
        _store?.Dispose();
        return ValueTask.CompletedTask;
    }

    private static IBucket Open(AzureStoreOptions options) => options.Open(TimeProvider.System, NullLoggerFactory.Instance);

    private static async Task ShouldFailAsync(AzureStoreOptions options, string requirement, string advice)
    {
        StoreFinding failure =
            (await StoreCheck.RunAsync(options, null, TimeProvider.System, Ct)).Where(f => f.Verdict == StoreVerdict.Fails).ShouldHaveSingleItem();
        failure.Requirement.ShouldBe(requirement, failure.ToString());
        failure.IsTransient.ShouldBe(requirement == StoreRequirement.Reachable, failure.ToString());
        failure.ToString().ShouldContain(advice, customMessage: failure.ToString());
        failure.ToString().ShouldNotContain(options.AccountKey ?? "sig=");
    }

    private AzureStoreOptions Through(string address) => _options with { EndpointUrl = $"{address}/{Azurite.Account}" };

    private AzureStoreOptions WithSas(string permissions, int hours = 1)
    {
        BlobSasBuilder sas = new() { BlobContainerName = _options.Container, ExpiresOn = DateTimeOffset.UtcNow.AddHours(hours) };
        sas.SetPermissions(permissions);
        StorageSharedKeyCredential key = new(Azurite.Account, azurite.Key);
        return _options with { AccountKey = null, SasToken = $"?{sas.ToSasQueryParameters(key)}" };
    }
}
