using System.Net;
using System.Security.Authentication;
using Amazon.Runtime;
using Amazon.S3;
using Polly.Timeout;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Objects;

/// <summary>Classifies S3 errors: whether to retry, and what the operator should do.</summary>
internal static class S3Errors
{
    /// <summary>Whether a retry may succeed. Cancellation by the caller is not a transient error.</summary>
    public static bool IsTransient(Exception? e, CancellationToken ct) => e switch
    {
        AmazonServiceException service when service.StatusCode != 0 => IsTransient(service),
        OperationCanceledException => !ct.IsCancellationRequested,
        TimeoutRejectedException or HttpRequestException or AmazonClientException or IOException => e is not ObjectStoreException,
        _ => false,
    };

    public static bool IsMissing(AmazonS3Exception e) =>
        e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode is not "NoSuchBucket" and not "NoSuchUpload";

    public static bool IsTaken(AmazonS3Exception e) => e.StatusCode == HttpStatusCode.PreconditionFailed;

    public static ObjectStoreException Explain(Exception e, string verb, string name, S3StoreOptions options)
    {
        string place = name == options.Bucket ? $"Cannot {verb} {options}" : $"Cannot {verb} '{name}' in {options}";
        if (e is not AmazonServiceException { StatusCode: not 0 } service)
        {
            string reason = (e is TimeoutRejectedException or OperationCanceledException) ? "it did not respond in time" : Innermost(e).Message;
            return new ObjectStoreException($"{place}: {reason}. Check AWS_ENDPOINT_URL and the network.", e)
            {
                IsTransient = Innermost(e) is not AuthenticationException,
            };
        }
        if (service.StatusCode == HttpStatusCode.InsufficientStorage || service.ErrorCode is "QuotaExceeded" or "XMinioStorageFull")
        {
            return new ObjectStoreFullException($"{place}: the store is full ({service.ErrorCode}). The server retries.", e);
        }
        string advice = service.ErrorCode switch
        {
            "NoSuchBucket" => "the bucket does not exist. Start the server with --create-bucket, or correct STREAMHOUSE_BUCKET.",
            "InvalidAccessKeyId" when options.SessionToken is null =>
                "the access key is unknown. Correct AWS_ACCESS_KEY_ID. If the key is temporary, set AWS_SESSION_TOKEN too.",
            "InvalidAccessKeyId" => "the access key is unknown. Correct AWS_ACCESS_KEY_ID.",
            "InvalidToken" => "the session token does not belong to the access key. Correct AWS_SESSION_TOKEN.",
            "SignatureDoesNotMatch" => "the secret does not belong to the access key. Correct AWS_SECRET_ACCESS_KEY.",
            "PermanentRedirect" or "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" or "TemporaryRedirect" =>
                "the bucket is in another region. Correct AWS_REGION.",
            "ExpiredToken" => "the credentials have expired. Renew them.",
            "RequestTimeTooSkewed" => "this machine's clock is wrong. Correct it.",
            _ when service.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized =>
                "access is denied. The access key needs to list the bucket and to get, put and delete its objects.",
            _ when service.StatusCode is HttpStatusCode.MovedPermanently => "the bucket is in another region. Correct AWS_REGION.",
            _ => $"the store responded with {(int)service.StatusCode} {service.ErrorCode}: {service.Message}",
        };
        string status = service.StatusCode == HttpStatusCode.Forbidden ? $" (403 {service.ErrorCode})" : "";
        return new ObjectStoreException($"{place}{status}: {advice}", e) { IsTransient = IsTransient(service) };
    }

    private static bool IsTransient(AmazonServiceException e) =>
        ((int)e.StatusCode >= 500 && e.StatusCode is not (HttpStatusCode.NotImplemented or HttpStatusCode.InsufficientStorage))
        || e.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout
        // A 400 without an S3 error code: a gateway that rejected an upload early has parsed the rest of its body as the next request.
        || (e.StatusCode is HttpStatusCode.BadRequest && e.ErrorCode is null or "" or "BadRequest")
        || e.ErrorCode is "RequestTimeout" or "SlowDown" or "ConditionalRequestConflict" or "OperationAborted" or "ConcurrentModification";

    private static Exception Innermost(Exception e)
    {
        while (e.InnerException is { } inner)
        {
            e = inner;
        }
        return e;
    }
}
