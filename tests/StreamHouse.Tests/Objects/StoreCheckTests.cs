using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>Each store that lacks something gets exactly that finding, with its true cause, and keeps no probe.</summary>
public sealed class StoreCheckTests : IDisposable
{
    private readonly S3Mock _mock = new();

    [Fact]
    public async Task A_working_bucket_meets_every_requirement()
    {
        IReadOnlyList<StoreFinding> findings = await CheckAsync();

        findings.Select(f => f.Requirement).ShouldBe(StoreRequirement.All);
        findings.ShouldAllBe(f => f.Verdict == StoreVerdict.Holds && f.Advice.Length == 0);
        _mock.Calls.Where(c => c.Method == "PUT" || c.Method == "DELETE").Select(c => c.Key).Distinct().ShouldHaveSingleItem();
        _mock.Keys.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("*", 503, "SlowDown", "busy", StoreRequirement.Reachable, "503 SlowDown")]
    [InlineData("*", 403, "SignatureDoesNotMatch", "no", StoreRequirement.Credentials, "AWS_SECRET_ACCESS_KEY")]
    [InlineData("*", 404, "NoSuchBucket", "no", StoreRequirement.Exists, "does not exist")]
    [InlineData("*", 400, "AuthorizationHeaderMalformed", "the region 'a' is wrong; expecting 'eu-west-1'", StoreRequirement.Reachable, "eu-west-1")]
    [InlineData("PUT", 403, "AccessDenied", "not authorized to perform: kms:GenerateDataKey", StoreRequirement.Put, "kms:Decrypt")]
    [InlineData("PUT", 403, "AccessDenied", "explicit deny", StoreRequirement.Put, "explicit deny")]
    [InlineData("PUT", 501, "NotImplemented", "no uploads here", StoreRequirement.Put, "no uploads here")]
    [InlineData("PUT", 507, "Full", "no", StoreRequirement.Put, "full")]
    [InlineData("DELETE", 403, "AccessDenied", "no", StoreRequirement.Delete, "access is denied")]
    public async Task A_refusal_is_the_only_failure(string method, int status, string code, string message, string requirement, string expected)
    {
        _mock.Habit = call => method == "*" || call.Method == method ? S3Mock.Error(status, code, message) : null;

        StoreFinding failure = await FailureAsync(requirement, expected);

        failure.IsTransient.ShouldBe(status is 503 or 507);
        failure.PreventsStart.ShouldBe(!failure.IsTransient && method != "DELETE");
        failure.ToString().ShouldNotContain("conditional");
        _mock.Calls.ShouldNotContain(c => c.Method == "PUT" && c.Key.Length == 0, "The check must not create the bucket.");
    }

    [Fact]
    public async Task A_malformed_key_is_not_blamed_on_the_region()
    {
        _mock.Habit = _ => S3Mock.Error(400, "AuthorizationHeaderMalformed", "the Credential is mal-formed");

        (await CheckAsync()).Single(f => f.Verdict == StoreVerdict.Fails).ToString().ShouldNotContain("AWS_REGION");
    }

    [Fact]
    public async Task A_store_that_ignores_the_condition_fails_unless_the_operator_accepts_that()
    {
        _mock.Habit = Without("If-None-Match");

        (await FailureAsync(StoreRequirement.ConditionalPut, "S3:CheckBeforeWrite")).PreventsStart.ShouldBeTrue();

        await WarningAsync(StoreRequirement.ConditionalPut, "not atomic", _mock.Options with { CheckBeforeWrite = true });
    }

    [Fact]
    public async Task A_versioned_bucket_that_ignores_the_condition_is_checked_before_each_write()
    {
        _mock.Habit = call => call.Query.ContainsKey("versioning")
            ? S3Mock.Xml("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
            : Without("If-None-Match")(call);
        using IBucket bucket = _mock.Options.Open(PacedClock.Instance, NullLoggerFactory.Instance);

        IReadOnlyList<StoreFinding> findings = await StoreCheck.ProbeAsync(bucket, null, Ct);

        findings.Single(f => f.Requirement == StoreRequirement.ConditionalPut).Verdict.ShouldBe(StoreVerdict.Warning);
        await bucket.PutAsync("a", [new byte[1]], Ct);
        await Should.ThrowAsync<ObjectExistsException>(bucket.PutAsync("a", [new byte[1]], Ct));
    }

    [Fact]
    public async Task A_store_that_says_it_has_no_conditional_writes_gets_a_warning()
    {
        _mock.Habit = call => call.Headers.ContainsKey("If-None-Match") ? S3Mock.Error(501, "NotImplemented") : null;

        await WarningAsync(StoreRequirement.ConditionalPut, "not atomic", _mock.Options);
    }

    [Fact]
    public async Task A_store_that_ignores_ranges_fails()
    {
        _mock.Habit = Without("Range");

        await FailureAsync(StoreRequirement.RangedGet, "ignores the header Range");
    }

    [Fact]
    public async Task A_directory_bucket_fails_before_anything_is_written()
    {
        _mock.Habit = call => call.Query.ContainsKey("start-after") ? S3Mock.Error(501, "NotImplemented", "no start-after") : null;

        await FailureAsync(StoreRequirement.ListAfter, "S3 Express");

        _mock.Calls.ShouldAllBe(c => c.Method == "GET");
        (_mock.Options with { Bucket = "events--use1-az4--x-s3" }).Validate().ShouldHaveSingleItem().ShouldContain("S3 Express");
    }

    [Fact]
    public async Task A_listing_out_of_order_is_refused()
    {
        _mock.Habit = _ => S3Mock.Xml("<ListBucketResult><Contents><Key>b</Key></Contents><Contents><Key>a</Key></Contents></ListBucketResult>");
        using IBucket bucket = _mock.Options.Open(PacedClock.Instance, NullLoggerFactory.Instance);

        (await Should.ThrowAsync<ObjectStoreException>(bucket.ListAsync("", null, 5, Ct))).Message.ShouldContain("in order");
    }

    [Fact]
    public async Task A_listing_in_the_order_of_folders_is_accepted_because_our_keys_sort_alike_in_it()
    {
        _mock.Habit = _ => S3Mock.Xml("<ListBucketResult><Contents><Key>a/b</Key></Contents><Contents><Key>a-b</Key></Contents></ListBucketResult>");
        using IBucket bucket = _mock.Options.Open(PacedClock.Instance, NullLoggerFactory.Instance);
        (await bucket.ListAsync("", null, 5, Ct)).Count.ShouldBe(2);

        (Guid cluster, Guid id, DateTimeOffset now) = (Guid.NewGuid(), Guid.NewGuid(), DateTimeOffset.UnixEpoch);
        string[] keys =
        [
            SegmentKeys.Marker(cluster), SegmentKeys.Milestone(cluster, 1), SegmentKeys.Mixed(cluster, now, id), SegmentKeys.Merged(cluster, now, id),
            SegmentKeys.Shared(cluster, id), SegmentKeys.Probe(cluster, id), SegmentKeys.CollectionPaused(cluster),
            .. Enumerable.Range(0, 12).Select(partition => SegmentKeys.Single(cluster, new TopicPartition(new TopicId(id), partition), 0, id)),
        ];
        keys.OrderBy(key => key.Replace('/', '\0'), StringComparer.Ordinal).ShouldBe(keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("<html><body>Sign in</body></html>")]
    [InlineData("<!doctype html><p>Sign in<br>")]
    public async Task A_web_page_is_not_taken_for_a_store(string page)
    {
        _mock.Habit = _ => S3Mock.Xml(page);

        (await FailureAsync(StoreRequirement.Reachable, "Check that")).PreventsStart.ShouldBeTrue();
    }

    [Theory]
    [InlineData("", "", "has versioning")]
    [InlineData("object-lock", "<ObjectLockConfiguration><Rule><DefaultRetention><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>",
        "Object Lock")]
    [InlineData(
        "lifecycle",
        "<LifecycleConfiguration><Rule><Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
        + "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>",
        null)]
    public async Task A_versioned_bucket_gets_a_warning_unless_old_versions_expire(string query, string response, string? warning)
    {
        _mock.Habit = call => call.Query.ContainsKey(query) ? S3Mock.Xml(response)
            : call.Query.ContainsKey("versioning") ? S3Mock.Xml("<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
            : call.Query.ContainsKey("lifecycle") || call.Query.ContainsKey("versions") ? S3Mock.Error(403, "AccessDenied")
            : null;

        if (warning is null)
        {
            (await CheckAsync()).ShouldAllBe(f => f.Verdict == StoreVerdict.Holds);
            return;
        }
        await WarningAsync(StoreRequirement.Versioning, warning, _mock.Options);
    }

    [Fact]
    public async Task The_probe_lies_under_a_clusters_prefix_only_if_its_marker_exists()
    {
        var cluster = Guid.NewGuid();
        await StoreCheck.RunAsync(_mock.Options, cluster, PacedClock.Instance, Ct);
        _mock.Calls.ShouldNotContain(c => c.Key.StartsWith($"{cluster}", StringComparison.Ordinal));
        using IBucket bucket = _mock.Options.Open(PacedClock.Instance, NullLoggerFactory.Instance);
        await bucket.PutAsync(SegmentKeys.Marker(cluster), [new byte[1]], Ct);

        await StoreCheck.RunAsync(_mock.Options, cluster, PacedClock.Instance, Ct);

        _mock.Calls.Last(c => c.Method == "PUT").Key.ShouldStartWith($"{cluster}/probes/");
        _mock.Keys.ShouldBe([SegmentKeys.Marker(cluster)]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("not/yet/there")]
    public async Task A_folder_is_checked_without_a_trace(string inner)
    {
        using TempFolder folder = new();
        IReadOnlyList<StoreFinding> findings = await StoreCheck.RunAsync(new FolderStoreOptions { Path = Path.Join(folder.Path, inner) }, Ct);

        findings.ShouldAllBe(f => f.Verdict == StoreVerdict.Holds);
        Directory.EnumerateFileSystemEntries(folder.Path).ShouldBeEmpty();

        string file = Path.Join(folder.Path, "file");
        await File.WriteAllTextAsync(file, "", Ct);
        findings = await StoreCheck.RunAsync(new FolderStoreOptions { Path = Path.Join(file, inner) }, Ct);
        findings.Single(f => f.Verdict == StoreVerdict.Fails).Detail.ShouldBe($"{file} is not a folder.");
    }

    public void Dispose() => _mock.Dispose();

    private static Func<S3Mock.Call, S3Mock.Reply?> Without(string header) => call =>
    {
        call.Headers.Remove(header);
        return null;
    };

    private Task<IReadOnlyList<StoreFinding>> CheckAsync() => StoreCheck.RunAsync(_mock.Options, null, PacedClock.Instance, Ct);

    private async Task<StoreFinding> FailureAsync(string requirement, string text)
    {
        StoreFinding failure = (await CheckAsync()).Where(f => f.Verdict == StoreVerdict.Fails).ShouldHaveSingleItem();
        failure.Requirement.ShouldBe(requirement, failure.ToString());
        failure.ToString().ShouldContain(text, customMessage: failure.ToString());
        failure.Advice.ShouldNotBeEmpty();
        _mock.Keys.Count.ShouldBe(requirement == StoreRequirement.Delete ? 1 : 0);
        return failure;
    }

    private async Task WarningAsync(string requirement, string text, S3StoreOptions options)
    {
        StoreFinding warning =
            (await StoreCheck.RunAsync(options, null, PacedClock.Instance, Ct)).Where(f => f.Verdict != StoreVerdict.Holds).ShouldHaveSingleItem();
        (warning.Requirement, warning.Verdict).ShouldBe((requirement, StoreVerdict.Warning));
        warning.Detail.ShouldContain(text);
        _mock.Keys.ShouldBeEmpty();
    }
}
