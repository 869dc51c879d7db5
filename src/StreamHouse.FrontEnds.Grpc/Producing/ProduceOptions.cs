using System.ComponentModel.DataAnnotations;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>Limits of producing over gRPC.</summary>
internal sealed record ProduceOptions
{
    /// <summary>Unanswered requests of one stream. Above it the server stops reading the stream.</summary>
    [Range(1, 100_000)]
    public int StreamRequestsMax { get; init; } = 512;

    /// <summary>
    /// Bytes of the unanswered requests of one stream. Above it the server stops reading the stream. One request is always allowed.
    /// </summary>
    [Range(64 * 1024, 1 << 30)]
    public int StreamBytesMax { get; init; } = 16 << 20;
}
