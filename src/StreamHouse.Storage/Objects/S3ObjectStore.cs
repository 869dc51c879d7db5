using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging;
using Polly;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Stores objects in a bucket of Amazon S3 or a compatible server. Writes are conditional, so they never overwrite an object. Each object carries a
/// write id, which identifies our own write if its response was lost. Only transient errors are retried.
/// </summary>
public sealed class S3ObjectStore : IBucket
{
    private readonly S3StoreOptions _options;
    private readonly ILogger _logger;
    private readonly AmazonS3Client _client;
    private readonly ResiliencePipeline _retrying;
    private readonly ResiliencePipeline _once;
    private readonly S3Writer _writer;
    private readonly S3Versions _versions;

    /// <param name="options">The settings. The constructor validates them.</param>
    /// <param name="clock">The clock for timeouts and delays.</param>
    /// <param name="logger">Logs retries.</param>
    /// <exception cref="ArgumentException">A setting is invalid. The message names its variable.</exception>
    public S3ObjectStore(S3StoreOptions options, TimeProvider clock, ILogger<S3ObjectStore> logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (options.Validate() is [string problem, ..])
        {
            throw new ArgumentException(problem, nameof(options));
        }
        _options = options;
        _logger = logger;
        _client = CreateClient(options, clock);
        BucketRetries retries = new(
            new(options.AttemptTimeout, options.AttemptsMax, options.RetryDelay), (e, ct) => S3Errors.Explain(e, "use", options.Bucket, options, ct),
            clock, logger);
        (_once, _retrying) = (retries.Once, retries.Retrying);
        _writer = new S3Writer(_client, options, _retrying, retries.Sending, clock, logger);
        _versions = new S3Versions(_client, options.Bucket, _retrying);
    }

    /// <inheritdoc/>
    public string Location => _options.ToString();

    /// <inheritdoc/>
    public bool ChecksBeforeWriting => _writer.ChecksBeforeWriting;

    /// <inheritdoc/>
    public TimeSpan ColdChargeMin => _options.ColdStorageClass.Length == 0 ? TimeSpan.Zero : S3StorageClasses.ChargeMin(_options.ColdStorageClass);

    /// <inheritdoc/>
    public bool TryCheckBeforeWriting() => _writer.ChecksBeforeWriting = true;

    /// <summary>An upload in parts needs a request for each part, one to begin and one to complete.</summary>
    public int RequestsToPut(long bytes) =>
        bytes < _options.MultipartFromBytes ? 1 : 2 + (int)((bytes + _options.PartBytes - 1) / _options.PartBytes);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, CancellationToken ct) =>
        PutAsync(key, content, progress: null, ct);

    /// <inheritdoc/>
    public Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, progress, storageClass: "", ct);

    /// <inheritdoc/>
    public Task PutColdAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, CancellationToken ct) =>
        PutAsync(key, content, progress, _options.ColdStorageClass, ct);

    /// <inheritdoc/>
    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentOutOfRangeException.ThrowIfNegative(position);
        return ExplainAsync(
            "read",
            key,
            async () =>
            {
                try
                {
                    return await _retrying.ExecuteAsync(token => ReadOnceAsync(key, position, destination, token), ct);
                }
                catch (AmazonS3Exception e) when (S3Errors.IsMissing(e))
                {
                    throw new ObjectNotFoundException(key, e);
                }
            },
            ct);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, string? after, int limit, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, 1000);
        return ExplainAsync("list", prefix, () => PagedListing.ReadAsync(RequestAsync, Location, after, limit, ct), ct);

        ValueTask<PagedListing.Response> RequestAsync(string? next, int count, CancellationToken outer) =>
            _retrying.ExecuteAsync(token => ListOnceAsync(prefix, after, next, count, token), outer);
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        return ExplainAsync(
            "delete",
            key,
            async () =>
            {
                try
                {
                    await _retrying.ExecuteAsync(async token => await _client.DeleteObjectAsync(_options.Bucket, key, token), ct);
                }
                catch (AmazonS3Exception e) when (S3Errors.IsMissing(e))
                {
                    // Already deleted.
                }
                return true;
            },
            ct);
    }

    /// <summary>Creates the bucket if it does not exist.</summary>
    public Task CreateBucketAsync(CancellationToken ct) => ExplainAsync(
        "create",
        _options.Bucket,
        async () =>
        {
            try
            {
                await _retrying.ExecuteAsync(token => ListOnceAsync("", null, null, 1, token), ct);
            }
            catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchBucket")
            {
                await PutBucketAsync(ct);
            }
            return true;
        },
        ct);

    /// <inheritdoc/>
    public Task CheckAsync(CancellationToken ct) => ExplainAsync(
        "reach", _options.Bucket, async () => await _once.ExecuteAsync(token => ListOnceAsync("", null, null, 1, token), ct), ct);

    /// <inheritdoc/>
    public Task<BucketRetention> ReadRetentionAsync(string key, CancellationToken ct) =>
        ExplainAsync("inspect", key, () => _versions.ReadRetentionAsync(key, ct), ct);

    /// <inheritdoc/>
    public Task DeleteVersionsAsync(string key, CancellationToken ct) => ExplainAsync(
        "delete the versions of",
        key,
        async () =>
        {
            await _versions.DeleteAsync(key, ct);
            return true;
        },
        ct);

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    private Task<bool> PutAsync(
        string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, string storageClass, CancellationToken ct)
    {
        ObjectKey.ThrowIfInvalid(key);
        ArgumentNullException.ThrowIfNull(content);
        return ExplainAsync(
            "store",
            key,
            async () =>
            {
                await _writer.PutAsync(key, content, progress, storageClass, ct);
                return true;
            },
            ct);
    }

    private static AmazonS3Client CreateClient(S3StoreOptions options, TimeProvider clock)
    {
        var config = new AmazonS3Config
        {
            AuthenticationRegion = options.Region,
            ForcePathStyle = options.EndpointUrl is not null,
            IgnoreConfiguredEndpointUrls = true,
            MaxErrorRetry = 0,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,

            // Every request has a limit of its own: on its total time, or for uploads on the time without progress.
            Timeout = Timeout.InfiniteTimeSpan,
        };
        if (options.EndpointUrl is not null)
        {
            config.ServiceURL = options.EndpointUrl;
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region);
        }
        return options switch
        {
            { AccessKeyId: null } => new AmazonS3Client(new S3Credentials(config, options, clock), config),
            { SessionToken: null } => new AmazonS3Client(new BasicAWSCredentials(options.AccessKeyId, options.SecretAccessKey), config),
            _ => new AmazonS3Client(new SessionAWSCredentials(options.AccessKeyId, options.SecretAccessKey, options.SessionToken), config),
        };
    }

    private async Task PutBucketAsync(CancellationToken ct)
    {
        PutBucketRequest request = new() { BucketName = _options.Bucket, UseClientRegion = true };
        try
        {
            await _retrying.ExecuteAsync(async token => await _client.PutBucketAsync(request, token), ct);
            Log.BucketCreated(_logger, Location);
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "BucketAlreadyOwnedByYou")
        {
            // Another server has created it at the same time.
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.Conflict)
        {
            // Not every store says whose bucket it is, so try to use it.
            await _retrying.ExecuteAsync(token => ListOnceAsync("", null, null, 1, token), ct);
        }
    }

    private async ValueTask<int> ReadOnceAsync(string key, long position, Memory<byte> destination, CancellationToken ct)
    {
        if (destination.IsEmpty)
        {
            await _client.GetObjectMetadataAsync(_options.Bucket, key, ct);
            return 0;
        }
        try
        {
            using GetObjectResponse response = await _client.GetObjectAsync(
                new GetObjectRequest { BucketName = _options.Bucket, Key = key,
                    ByteRange = new ByteRange(position, position + destination.Length - 1) }, ct);
            if (position > 0 && response.HttpStatusCode != HttpStatusCode.PartialContent && string.IsNullOrEmpty(response.ContentRange))
            {
                throw new ObjectStoreException($"Cannot read '{key}' in {Location}: the store ignores the header Range, and sends the whole object.");
            }
            int read = await response.ResponseStream.ReadAtLeastAsync(destination, destination.Length, throwOnEndOfStream: false, ct);
            return read == response.ContentLength || read == destination.Length
                ? read
                : throw new IOException($"The store announced {response.ContentLength} bytes but sent {read}.");
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return 0;
        }
    }

    private async ValueTask<PagedListing.Response> ListOnceAsync(string prefix, string? after, string? next, int count, CancellationToken ct)
    {
        ListObjectsV2Request request = new()
        {
            BucketName = _options.Bucket, Prefix = prefix, StartAfter = next is null ? after : null, ContinuationToken = next, MaxKeys = count,
        };
        ListObjectsV2Response response = await _client.ListObjectsV2Async(request, ct);
        List<S3Object> listed = response.S3Objects ?? [];
        var found = new StoredObject[listed.Count];
        for (int i = 0; i < found.Length; i++)
        {
            S3Object o = listed[i];
            found[i] = new StoredObject(
                o.Key, o.Size ?? 0, o.LastModified is { } modified ? new DateTimeOffset(modified.ToUniversalTime()) : DateTimeOffset.MaxValue);
        }
        return new(found, response.IsTruncated ?? !string.IsNullOrEmpty(response.NextContinuationToken), response.NextContinuationToken);
    }

    private async Task<T> ExplainAsync<T>(string verb, string name, Func<Task<T>> work, CancellationToken ct)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (S3Errors.Explain(e, verb, name, _options, ct) is { } explained)
        {
            throw explained;
        }
    }
}
