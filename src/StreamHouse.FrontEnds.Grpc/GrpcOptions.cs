using System.ComponentModel.DataAnnotations;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Grpc;

/// <summary>Limits of the gRPC listener.</summary>
internal sealed record GrpcOptions : TlsSettings, IValidatableObject
{
    /// <summary>Largest produce request in bytes: the largest batch a topic may allow, plus other fields. Other requests: at most 4 MiB.</summary>
    [Range(64 * 1024, 64 * 1024 * 1024)]
    public int RequestMessageBytesMax { get; init; } = 33 * 1024 * 1024;

    /// <summary>Bytes a client may send on one stream before the server reads them: 64 KiB to 64 MiB.</summary>
    [Range(64 * 1024, 64 * 1024 * 1024)]
    public int StreamWindowBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>Bytes a client may send on one connection before the server reads them: at least <see cref="StreamWindowBytes"/>.</summary>
    [Range(64 * 1024, 256 * 1024 * 1024)]
    public int ConnectionWindowBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Largest number of concurrent calls on one connection.</summary>
    [Range(1, 100_000)]
    public int StreamsPerConnectionMax { get; init; } = 1000;

    /// <summary>Largest number of response bytes that wait for the network, for each connection and stream.</summary>
    [Range(16 * 1024, 64 * 1024 * 1024)]
    public int ResponseBufferBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// Bytes of all connections together: arriving and unread requests, unsent responses, and 8 KiB for each call. Above it the server closes the
    /// connection that holds the most.
    /// </summary>
    [Range(typeof(long), "8388608", "68719476736")]
    public long BuffersBytesMax { get; init; } = 256L << 20;

    /// <summary>Estimated bytes of all decoded requests that wait. Above it large requests are refused with a retriable error.</summary>
    [Range(typeof(long), "1048576", "68719476736")]
    public long RequestsBytesMax { get; init; } = 64L << 20;

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ConnectionWindowBytes < StreamWindowBytes)
        {
            yield return new ValidationResult(
                $"{ConnectionWindowBytes} is less than {nameof(StreamWindowBytes)} ({StreamWindowBytes}).", [nameof(ConnectionWindowBytes)]);
        }
    }
}
