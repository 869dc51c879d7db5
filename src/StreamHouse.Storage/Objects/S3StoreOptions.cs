using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Logging;

namespace StreamHouse.Storage.Objects;

/// <summary>Settings of <see cref="S3ObjectStore"/>.</summary>
public sealed record S3StoreOptions : IBucketSettings
{
    /// <summary>The bucket. It must exist, unless <see cref="CreateBucket"/> is set. <c>STREAMHOUSE_BUCKET</c></summary>
    public required string Bucket { get; init; }

    /// <summary>Creates the bucket at the start of the server if it does not exist.</summary>
    public bool CreateBucket { get; init; }

    /// <summary>Address of an S3-compatible server; null for Amazon S3. <c>AWS_ENDPOINT_URL</c></summary>
    public string? EndpointUrl { get; init => field = value?.Trim(); }

    /// <summary>The region. Compatible servers need it too, because requests are signed with it. <c>AWS_REGION</c></summary>
    public string Region { get; init => field = value?.Trim() ?? ""; } = "us-east-1";

    /// <summary>Access key id; null to use the machine's or container's credentials (profile, role). <c>AWS_ACCESS_KEY_ID</c></summary>
    public string? AccessKeyId { get; init => field = WithoutLineEnd(value); }

    /// <summary>The access key's secret. Never logged. <c>AWS_SECRET_ACCESS_KEY</c></summary>
    public string? SecretAccessKey { get; init => field = WithoutLineEnd(value); }

    /// <summary>The session token, which belongs to a temporary access key. Never logged. <c>AWS_SESSION_TOKEN</c></summary>
    public string? SessionToken { get; init => field = WithoutLineEnd(value); }

    /// <summary>Allows an unencrypted <c>http:</c> endpoint. <c>AWS_ALLOW_HTTP</c></summary>
    public bool AllowHttp { get; init; }

    /// <summary>Looks for an existing object before each write, for a store that ignores conditional writes. That is slower and not atomic.</summary>
    public bool CheckBeforeWrite { get; init; }

    /// <summary>The storage class of merged objects that stay for months, such as <c>STANDARD_IA</c>. Empty for the bucket's default.</summary>
    public string ColdStorageClass { get; init => field = value?.Trim() ?? ""; } = "";

    /// <summary>Objects of at least this many bytes are uploaded in parts. 8 MiB to 4 GiB.</summary>
    [Range(typeof(long), "8388608", "4294967296")]
    public long MultipartFromBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Size of a part in bytes. 5 MiB (Amazon's minimum) to 1 GiB.</summary>
    [Range(5 << 20, 1 << 30)]
    public int PartBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Maximum number of concurrent part uploads per object. 1 to 32.</summary>
    [Range(1, 32)]
    public int PartsInFlightMax { get; init; } = 4;

    /// <summary>Timeout of one request. For an upload, the longest time in which the store takes no bytes. 1 s to 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Maximum number of attempts if errors are transient. 1 to 20.</summary>
    [Range(1, 20)]
    public int AttemptsMax { get; init; } = 5;

    /// <summary>Delay before the second attempt. It doubles for each further attempt, with jitter, up to 5 s. 1 ms to 5 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "00:00:05")]
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc/>
    string IBucketSettings.Variable => "STREAMHOUSE_BUCKET";

    /// <summary>Reads the settings from their environment variables, and the endpoint and region from the AWS profile too.</summary>
    /// <param name="read">Returns a variable's value, or null.</param>
    /// <returns>The settings, or null if no bucket is named.</returns>
    public static S3StoreOptions? FromEnvironment(Func<string, string?> read)
    {
        ArgumentNullException.ThrowIfNull(read);
        AwsEnvironment aws = new(read);
        return Value("STREAMHOUSE_BUCKET") is { } bucket
            ? new S3StoreOptions
            {
                Bucket = bucket,
                EndpointUrl = (aws.Endpoint ?? aws.DefaultEndpoint)?.Value,
                Region = Value("AWS_REGION") ?? aws.DefaultRegion?.Value ?? "us-east-1",
                AccessKeyId = Value("AWS_ACCESS_KEY_ID"),
                SecretAccessKey = Value("AWS_SECRET_ACCESS_KEY"),
                SessionToken = Value("AWS_SESSION_TOKEN"),
                AllowHttp = Value("AWS_ALLOW_HTTP") is "1" or "true" or "TRUE" or "True",
                CheckBeforeWrite = Value("STREAMHOUSE_S3__CHECK_BEFORE_WRITE") is "1" or "true" or "TRUE" or "True",
            }
            : null;

        string? Value(string name) => string.IsNullOrWhiteSpace(read(name)) ? null : read(name)!.Trim();
    }

    /// <summary>Returns one sentence for each invalid setting, naming its variable.</summary>
    public IReadOnlyList<string> Validate()
    {
        var problems = new List<string>();
        if (string.IsNullOrWhiteSpace(Bucket))
        {
            problems.Add("STREAMHOUSE_BUCKET is empty; name the bucket that holds the objects.");
        }
        else if (Bucket.AsSpan().ContainsAny("/\\ "))
        {
            problems.Add($"STREAMHOUSE_BUCKET is '{Bucket}'; write only the bucket's name, without a protocol or folder.");
        }
        else if (Bucket.EndsWith("--x-s3", StringComparison.Ordinal) || Bucket.EndsWith("--xa-s3", StringComparison.Ordinal))
        {
            problems.Add(
                $"STREAMHOUSE_BUCKET is '{Bucket}', a directory bucket of S3 Express One Zone. It cannot list keys in order or after a key "
                + "(StartAfter), which the server needs. Use a general purpose bucket.");
        }
        if ((AccessKeyId is null) != (SecretAccessKey is null))
        {
            problems.Add("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together, or neither.");
        }
        if (AccessKeyId is null && SessionToken is not null)
        {
            problems.Add("AWS_SESSION_TOKEN needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
        }
        foreach ((string variable, string? value) in new[] { ("AWS_ACCESS_KEY_ID", AccessKeyId), ("AWS_SESSION_TOKEN", SessionToken) })
        {
            if (value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            {
                problems.Add($"{variable} has a line break or a character outside ASCII, so it cannot be sent. Copy it again.");
            }
        }
        if (string.IsNullOrWhiteSpace(Region))
        {
            problems.Add("Region (AWS_REGION) is empty.");
        }
        else if (EndpointUrl is null ? !IsHostLabel(Region) : !Region.Split('.').All(IsHostLabel))
        {
            problems.Add($"Region (AWS_REGION) is '{Region}'; write only the region's name, such as eu-central-1.");
        }
        ValidateEndpoint(problems);
        if (S3StorageClasses.FindProblem(ColdStorageClass, isAmazon: EndpointUrl is null) is { } storageClass)
        {
            problems.Add(storageClass);
        }
        Check(MultipartFromBytes is >= 8L << 20 and <= 4L << 30, nameof(MultipartFromBytes), "8388608 to 4294967296");
        Check(PartBytes is >= 5 << 20 and <= 1 << 30, nameof(PartBytes), "5242880 to 1073741824");
        Check(PartsInFlightMax is >= 1 and <= 32, nameof(PartsInFlightMax), "1 to 32");
        Check(AttemptTimeout >= TimeSpan.FromSeconds(1) && AttemptTimeout <= TimeSpan.FromMinutes(10), nameof(AttemptTimeout), "1 s to 10 min");
        Check(AttemptsMax is >= 1 and <= 20, nameof(AttemptsMax), "1 to 20");
        Check(RetryDelay >= TimeSpan.FromMilliseconds(1) && RetryDelay <= TimeSpan.FromSeconds(5), nameof(RetryDelay), "1 ms to 5 s");
        return problems;

        void Check(bool inRange, string name, string range)
        {
            if (!inRange)
            {
                problems.Add($"{name} is out of range; {range} is allowed.");
            }
        }
    }

    /// <inheritdoc/>
    public IBucketSettings Named(string name) => this with { Bucket = name };

    /// <inheritdoc/>
    public IBucket Open(TimeProvider clock, ILoggerFactory logs) => new S3ObjectStore(this, clock, logs.CreateLogger<S3ObjectStore>());

    /// <summary>Describes the bucket, without credentials.</summary>
    public override string ToString() => $"bucket {Bucket} at {DescribeEndpoint() ?? $"Amazon S3, {Region}"}";

    // A secret that comes from a file often has the file's line end.
    private static string? WithoutLineEnd(string? value) => value?.TrimEnd('\r', '\n');

    // The SDK throws for any other region, also with an endpoint.
    private static bool IsHostLabel(string text) =>
        text is [not '-', ..] and [.., not '-'] and { Length: < 64 } && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '-');

    // Other tools take keys before an @, or a signature after a ?.
    private string? DescribeEndpoint()
    {
        if (EndpointUrl is not { } url)
        {
            return null;
        }
        if (url.LastIndexOf('@') is >= 0 and int at)
        {
            int scheme = url.IndexOf("://", 0, at, StringComparison.Ordinal);
            url = (scheme < 0 ? "" : url[..(scheme + 3)]) + url[(at + 1)..];
        }
        return url.Split('?')[0];
    }

    private void ValidateEndpoint(List<string> problems)
    {
        if (EndpointUrl is null)
        {
            return;
        }
        if (!Uri.TryCreate(EndpointUrl, UriKind.Absolute, out Uri? endpoint) || endpoint.Scheme is not ("http" or "https"))
        {
            problems.Add($"EndpointUrl (AWS_ENDPOINT_URL) is '{DescribeEndpoint()}'; it must be an http or https address.");
        }
        else if (endpoint.Query.Length > 0)
        {
            problems.Add($"EndpointUrl (AWS_ENDPOINT_URL) has a query. Write only '{DescribeEndpoint()}'.");
        }
        else if (endpoint.Scheme == "http" && !AllowHttp)
        {
            problems.Add(
                $"EndpointUrl (AWS_ENDPOINT_URL) is '{DescribeEndpoint()}', which is not encrypted. "
                + "Use https, or set AWS_ALLOW_HTTP=true to allow it.");
        }
    }
}
