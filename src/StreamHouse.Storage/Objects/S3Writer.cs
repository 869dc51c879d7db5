using System.Runtime.ExceptionServices;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.Logging;
using Polly;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Objects;

/// <summary>
/// Writes objects to S3: in one conditional request, or in parts if they are large. HTTPS protects a body. Over HTTP it is signed as a
/// whole, because Cloudflare R2 and others refuse the encoding aws-chunked.
/// </summary>
/// <param name="client">The client.</param>
/// <param name="options">The settings.</param>
/// <param name="retrying">Runs small requests. Limits the total time of an attempt.</param>
/// <param name="sending">Runs requests with a body. Sets no limit, because <see cref="ProgressLimit"/> does.</param>
/// <param name="clock">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class S3Writer(
    AmazonS3Client client, S3StoreOptions options, ResiliencePipeline retrying, ResiliencePipeline sending, TimeProvider clock, ILogger logger)
{
    // Metadata of the object. Identifies our own write if its response was lost.
    private const string WriteIdName = "x-amz-meta-streamhouse-write";
    private const string OnlyIfNew = "*";

    private volatile bool _unconditional = options.CheckBeforeWrite;
    private volatile bool _needsSignature = options.EndpointUrl?.StartsWith("https:", StringComparison.OrdinalIgnoreCase) == false;
    private volatile bool _needsChecksum;
    private volatile bool _lacksClass;

    public bool ChecksBeforeWriting
    {
        get => _unconditional;
        set => _unconditional = value;
    }

    public async Task PutAsync(
        string key, IReadOnlyList<ReadOnlyMemory<byte>> content, IProgress<long>? progress, string storageClass, CancellationToken ct)
    {
        long bytes = 0;
        foreach (ReadOnlyMemory<byte> piece in content)
        {
            bytes += piece.Length;
        }
        var write = new Write(key, content, bytes, Guid.NewGuid().ToString("N"), progress);
        S3StorageClass? wanted = storageClass.Length == 0 || _lacksClass ? null : new(storageClass);
        try
        {
            await PutAsync(write with { Class = wanted }, ct);
        }
        catch (AmazonS3Exception e) when (wanted is not null && e.ErrorCode is "InvalidStorageClass" or "InvalidArgument")
        {
            // Merging must go on. Ceph names no cause, so the class was the cause only if the same write succeeds without it.
            await PutAsync(write, ct);
            _lacksClass = true;
            Log.NoStorageClass(logger, options.ToString(), storageClass);
        }
    }

    private async Task PutAsync(Write write, CancellationToken ct)
    {
        if (write.Bytes >= options.MultipartFromBytes)
        {
            await PutPartsAsync(write, ct);
        }
        else
        {
            await ConditionallyAsync(write, condition => PutWholeAsync(write, condition, ct), ct);
        }
    }

    /// <summary>Runs the request that makes an object visible. The request is conditional if the store supports that.</summary>
    private async Task ConditionallyAsync(Write write, Func<string?, Task> request, CancellationToken ct)
    {
        if (!_unconditional)
        {
            try
            {
                await request(OnlyIfNew);
                return;
            }
            catch (AmazonS3Exception e) when (S3Errors.IsTaken(e) || e.ErrorCode == "NoSuchUpload")
            {
                await ThrowIfNotOursAsync(write, e, ct);
                return;
            }
            catch (AmazonS3Exception e) when (S3Errors.IsNotImplemented(e))
            {
                // The condition was the cause only if the same request succeeds without it.
                await UnconditionallyAsync(write, request, ct);
                _unconditional = true;
                Log.Unconditional(logger, options.ToString());
                return;
            }
        }
        await UnconditionallyAsync(write, request, ct);
    }

    private async Task UnconditionallyAsync(Write write, Func<string?, Task> request, CancellationToken ct)
    {
        if (await FindAsync(write.Key, ct) is not null)
        {
            throw new ObjectExistsException(write.Key);
        }
        try
        {
            await request(null);
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchUpload")
        {
            await ThrowIfNotOursAsync(write, e, ct);
        }
    }

    private Task<PutObjectResponse> PutWholeAsync(Write write, string? condition, CancellationToken ct) => SendAsync(
        write,
        0,
        write.Bytes,
        (body, token) =>
        {
            var request = new PutObjectRequest
            {
                BucketName = options.Bucket,
                Key = write.Key,
                InputStream = body.Bytes,
                UseChunkEncoding = false,
                DisablePayloadSigning = !body.IsSigned,
                MD5Digest = body.Checksum,
                IfNoneMatch = condition,
                StorageClass = write.Class,
            };
            request.Metadata[WriteIdName] = write.Id;
            return client.PutObjectAsync(request, token);
        },
        ct);

    /// <summary>Sends a range of an object. A checksum and a signature cost processor time, so the store must demand them first.</summary>
    private async Task<T> SendAsync<T>(
        Write write, long start, long length, Func<Body, CancellationToken, Task<T>> request, CancellationToken ct, bool triesSignature = false)
    {
        bool isSigned = _needsSignature || triesSignature;
        string? checksum = _needsChecksum ? Checksum(write, start, length) : null;
        int attempts = 0;
        try
        {
            return await sending.ExecuteAsync(
                async token =>
                {
                    using var limit = new ProgressLimit(options.AttemptTimeout, clock, write.Progress, token);
                    PiecesStream body = new(write.Content, start, length, limit) { IsRepeated = attempts++ > 0 };
                    return await request(new Body(body, checksum, isSigned), limit.Token);
                },
                ct);
        }
        catch (AmazonS3Exception e) when (checksum is null && S3Errors.WantsChecksum(e))
        {
            _needsChecksum = true;
            return await SendAsync(write, start, length, request, ct, triesSignature);
        }
        catch (AmazonS3Exception e) when (!isSigned && S3Errors.MayWantSignature(e))
        {
            // The unsigned body was the cause only if the signed one is accepted.
            T sent = await SendAsync(write, start, length, request, ct, triesSignature: true);
            _needsSignature = true;
            return sent;
        }
    }

    private static string Checksum(Write write, long start, long length)
    {
        using PiecesStream body = new(write.Content, start, length);
#pragma warning disable CA5351 // Content-MD5 is the checksum that every store knows. HTTPS or the signature protects the body.
        return Convert.ToBase64String(MD5.HashData(body));
#pragma warning restore CA5351
    }

    private async Task PutPartsAsync(Write write, CancellationToken ct)
    {
        var begin = new InitiateMultipartUploadRequest { BucketName = options.Bucket, Key = write.Key, StorageClass = write.Class };
        begin.Metadata[WriteIdName] = write.Id;
        InitiateMultipartUploadResponse begun = await retrying.ExecuteAsync(
            async token => await client.InitiateMultipartUploadAsync(begin, token), ct);
        try
        {
            List<PartETag> parts = await SendPartsAsync(write, begun.UploadId, ct);

            // Some stores accept the condition but ignore it when completing parts. Checking first is enough, because keys are unique.
            if (await FindAsync(write.Key, ct) is not null)
            {
                throw new ObjectExistsException(write.Key);
            }
            await ConditionallyAsync(write, condition => CompleteAsync(write, begun.UploadId, parts, condition, ct), ct);
        }
        catch
        {
            await AbortAsync(write.Key, begun.UploadId);
            throw;
        }
    }

    private async Task<List<PartETag>> SendPartsAsync(Write write, string uploadId, CancellationToken ct)
    {
        int count = (int)((write.Bytes + options.PartBytes - 1) / options.PartBytes);
        var parts = new PartETag[count];
        int next = -1;
        ExceptionDispatchInfo? fault = null;
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var senders = new Task[Math.Min(count, options.PartsInFlightMax)];
        for (int i = 0; i < senders.Length; i++)
        {
            senders[i] = SendSomeAsync();
        }
        await Task.WhenAll(senders);
        fault?.Throw();
        return [.. parts];

        async Task SendSomeAsync()
        {
            try
            {
                for (int i = Interlocked.Increment(ref next); i < count; i = Interlocked.Increment(ref next))
                {
                    parts[i] = await SendPartAsync(write, uploadId, i, failed.Token);
                }
            }
            catch (Exception e)
            {
                // Report the first error. The others are only its consequence.
                Interlocked.CompareExchange(ref fault, ExceptionDispatchInfo.Capture(e), null);
                await failed.CancelAsync();
            }
        }
    }

    private async Task<PartETag> SendPartAsync(Write write, string uploadId, int index, CancellationToken ct)
    {
        long start = (long)index * options.PartBytes;
        long length = Math.Min(options.PartBytes, write.Bytes - start);
        UploadPartResponse sent = await SendAsync(
            write,
            start,
            length,
            (body, token) => client.UploadPartAsync(
                new UploadPartRequest
                {
                    BucketName = options.Bucket,
                    Key = write.Key,
                    UploadId = uploadId,
                    PartNumber = index + 1,
                    PartSize = length,
                    InputStream = body.Bytes,
                    UseChunkEncoding = false,
                    DisablePayloadSigning = !body.IsSigned,
                    MD5Digest = body.Checksum,
                },
                token),
            ct);
        return new PartETag(index + 1, sent.ETag);
    }

    private async Task CompleteAsync(Write write, string uploadId, List<PartETag> parts, string? condition, CancellationToken ct) =>
        await retrying.ExecuteAsync(
            async token => await client.CompleteMultipartUploadAsync(
                new CompleteMultipartUploadRequest
                {
                    BucketName = options.Bucket,
                    Key = write.Key,
                    UploadId = uploadId,
                    PartETags = parts,
                    IfNoneMatch = condition,
                },
                token),
            ct);

    // Abort even if the write was cancelled: abandoned parts are invisible but cost money.
    private async Task AbortAsync(string key, string uploadId)
    {
        try
        {
            using var patience = new CancellationTokenSource(options.AttemptTimeout);
            await retrying.ExecuteAsync(async token => await client.AbortMultipartUploadAsync(options.Bucket, key, uploadId, token), patience.Token);
        }
        catch (Exception e)
        {
            Log.AbortFailed(logger, key, e.Message);
        }
    }

    private async Task ThrowIfNotOursAsync(Write write, AmazonS3Exception cause, CancellationToken ct)
    {
        GetObjectMetadataResponse? found = await FindAsync(write.Key, ct)
            ?? throw new ObjectStoreException($"Storing '{write.Key}' failed: neither its parts nor the object exist.", cause);
        if (found.ContentLength != write.Bytes || found.Metadata[WriteIdName] != write.Id)
        {
            throw new ObjectExistsException(write.Key, cause);
        }
        Log.AnswerWasLost(logger, write.Key);
    }

    private async Task<GetObjectMetadataResponse?> FindAsync(string key, CancellationToken ct)
    {
        try
        {
            return await retrying.ExecuteAsync(async token => await client.GetObjectMetadataAsync(options.Bucket, key, token), ct);
        }
        catch (AmazonS3Exception e) when (S3Errors.IsMissing(e))
        {
            return null;
        }
    }

    private readonly record struct Body(Stream Bytes, string? Checksum, bool IsSigned);

    private sealed record Write(string Key, IReadOnlyList<ReadOnlyMemory<byte>> Content, long Bytes, string Id, IProgress<long>? Progress)
    {
        /// <summary>Null for the bucket's default.</summary>
        public S3StorageClass? Class { get; init; }
    }
}
