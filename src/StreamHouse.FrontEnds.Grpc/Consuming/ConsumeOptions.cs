using System.ComponentModel.DataAnnotations;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>Limits of consuming over gRPC.</summary>
internal sealed record ConsumeOptions : IValidatableObject
{
    /// <summary>Bytes of an answer if the request has no limit. An answer contains at least one batch, however large.</summary>
    [Range(1024, 64 << 20)]
    public int BytesDefault { get; init; } = 1 << 20;

    /// <summary>Upper limit for the bytes of an answer.</summary>
    [Range(1024, 64 << 20)]
    public int BytesMax { get; init; } = 16 << 20;

    /// <summary>Upper limit for the wait for data.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:10:00")]
    public TimeSpan WaitMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Time without data after which a subscription sends a heartbeat, if the request names no interval.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:10:00")]
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (BytesDefault > BytesMax)
        {
            yield return new ValidationResult(
                $"{nameof(BytesDefault)} is {BytesDefault}. It must not exceed {nameof(BytesMax)} ({BytesMax}).",
                [nameof(BytesDefault)]);
        }
    }
}
