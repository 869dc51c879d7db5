using System.Net;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using StreamHouse.Broker.Segments;
using static StreamHouse.Broker.Segments.ObjectStoreObstacle;

namespace StreamHouse.Storage.Objects;

/// <summary>Classifies S3 errors: whether to retry, and what the operator should do. An unknown error is quoted, not guessed at.</summary>
internal static class S3Errors
{
    private const string CheckEndpoint = "Check that AWS_ENDPOINT_URL names an S3 API.";

    public static bool IsMissing(AmazonS3Exception e) =>
        e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode is not "NoSuchBucket" and not "NoSuchUpload";

    public static bool IsTaken(AmazonS3Exception e) => e.StatusCode == HttpStatusCode.PreconditionFailed;

    public static bool IsNotImplemented(AmazonS3Exception e) => e.StatusCode == HttpStatusCode.NotImplemented || e.ErrorCode == "NotImplemented";

    /// <summary>Whether the store demands a checksum, as a bucket with Object Lock does. Stores use different codes for that.</summary>
    public static bool WantsChecksum(AmazonS3Exception e) =>
        e.StatusCode == HttpStatusCode.BadRequest
            && (e.ErrorCode == "MissingContentMD5" || Mentions(e, "Content-MD5") || Mentions(e, "x-amz-checksum"));

    /// <summary>Whether the store may have refused a body for lacking its hash. A bucket's policy can demand one, and names no cause.</summary>
    public static bool MayWantSignature(AmazonS3Exception e) =>
        e.StatusCode == HttpStatusCode.Forbidden
            || e.ErrorCode == "XAmzContentSHA256Mismatch" || Mentions(e, "x-amz-content-sha256") || Mentions(e, "UNSIGNED-PAYLOAD");

    /// <summary>Returns null for an error that neither the store nor the network caused, or that is explained already.</summary>
    public static ObjectStoreException? Explain(Exception e, string verb, string name, S3StoreOptions options, CancellationToken ct)
    {
        string place = name == options.Bucket ? $"Cannot {verb} {options}" : $"Cannot {verb} '{name}' in {options}";
        if (e is XmlException)
        {
            return BucketErrors.Create($"{place}: the response is not one of S3.", CheckEndpoint, Unreachable, isTransient: false, e);
        }
        if (e is not AmazonServiceException { StatusCode: not 0 } service)
        {
            return e is AmazonServiceException or AmazonClientException || BucketErrors.IsOfNetwork(e, ct)
                ? BucketErrors.Unreachable(place, e, "AWS_ENDPOINT_URL")
                : null;
        }
        if (service.StatusCode == HttpStatusCode.InsufficientStorage || service.ErrorCode is "QuotaExceeded" or "XMinioStorageFull")
        {
            return new ObjectStoreFullException($"{place}: the store is full ({service.ErrorCode}). The server retries.", e);
        }
        (string cause, string advice, ObjectStoreObstacle obstacle) = Diagnose(service, options);
        string status = service.StatusCode == HttpStatusCode.Forbidden ? $" (403 {BucketErrors.Quote(service.ErrorCode ?? "")})" : "";
        return BucketErrors.Create($"{place}{status}: {cause}.", advice, obstacle, IsTransient(service), e);
    }

    public static bool IsTransient(AmazonServiceException e) =>
        ((int)e.StatusCode >= 500 && e.StatusCode is not (HttpStatusCode.NotImplemented or HttpStatusCode.InsufficientStorage))
        || e.StatusCode is HttpStatusCode.TooManyRequests or HttpStatusCode.RequestTimeout
        // A 400 without an S3 error code: a gateway that rejected an upload early has parsed the rest of its body as the next request.
        || (e.StatusCode is HttpStatusCode.BadRequest && e.ErrorCode is null or "" or "BadRequest")
        // A response that was cut off cannot be parsed.
        || (e is AmazonUnmarshallingException && BucketErrors.Chain(e).Any(cause => cause is IOException))
        || e.ErrorCode is "RequestTimeout" or "SlowDown" or "ConditionalRequestConflict" or "OperationAborted" or "ConcurrentModification"
            or "KMS.ThrottlingException" or "Throttling" or "ThrottlingException" or "IDPCommunicationError";

    private static (string Cause, string Advice, ObjectStoreObstacle Obstacle) Diagnose(AmazonServiceException e, S3StoreOptions options)
    {
        (string code, string said) = (BucketErrors.Quote(e.ErrorCode ?? ""), BucketErrors.Quote(e.Message));
        return e.ErrorCode switch
        {
            "NoSuchBucket" => ("the bucket does not exist", "Start the server with --create-bucket, or correct STREAMHOUSE_BUCKET.", NoBucket),
            "InvalidBucketName" => ("the store does not accept this name", "Correct STREAMHOUSE_BUCKET.", NoBucket),
            "InvalidAccessKeyId" or "InvalidToken" or "SignatureDoesNotMatch" when options.AccessKeyId is null =>
                ($"the store rejects the credentials from {S3Credentials.Source}", "Check them, and AWS_ENDPOINT_URL.", WrongCredentials),
            "InvalidAccessKeyId" when options.SessionToken is null =>
                ("the access key is unknown", "Correct AWS_ACCESS_KEY_ID. If the key is temporary, set AWS_SESSION_TOKEN too.", WrongCredentials),
            "InvalidAccessKeyId" => ("the access key is unknown", "Correct AWS_ACCESS_KEY_ID.", WrongCredentials),
            "InvalidToken" => ("the session token does not belong to the access key", "Correct AWS_SESSION_TOKEN.", WrongCredentials),
            "SignatureDoesNotMatch" => ("the secret does not belong to the access key", "Correct AWS_SECRET_ACCESS_KEY.", WrongCredentials),
            "ExpiredToken" => ("the credentials have expired", "Renew them.", WrongCredentials),
            "RequestTimeTooSkewed" => ("this machine's clock is wrong", "Correct it.", WrongCredentials),
            _ when IsOtherRegion(e) => ($"the bucket is in another region ({said})", "Correct AWS_REGION.", Unreachable),
            _ when !IsTransient(e) && (Mentions(e, "kms:") || e.ErrorCode?.StartsWith("KMS.", StringComparison.Ordinal) == true) =>
                ($"the bucket's KMS key cannot be used ({said})", "Enable the key, and allow kms:GenerateDataKey and kms:Decrypt on it.", None),
            _ when e.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized =>
                ($"access is denied ({said})", "The access key needs to list the bucket and to get, put and delete its objects.", None),
            _ when e is AmazonUnmarshallingException && !IsTransient(e) =>
                ($"the response with status {(int)e.StatusCode} is not one of S3", CheckEndpoint, Unreachable),
            _ => ($"the store responded with {(int)e.StatusCode} {code}: {said}", "", IsTransient(e) ? Unreachable : None),
        };
    }

    // A malformed access key gets AuthorizationHeaderMalformed too.
    private static bool IsOtherRegion(AmazonServiceException e) =>
        e.StatusCode is HttpStatusCode.MovedPermanently
        || e.ErrorCode is "PermanentRedirect" or "IllegalLocationConstraintException" or "TemporaryRedirect" or "InvalidRegionName"
        || (e.ErrorCode is "AuthorizationHeaderMalformed" && Mentions(e, "the region"));

    private static bool Mentions(Exception e, string text) => e.Message.Contains(text, StringComparison.OrdinalIgnoreCase);
}
