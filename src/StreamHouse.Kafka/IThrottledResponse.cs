namespace StreamHouse.Kafka;

/// <summary>A response that can tell its client to slow down.</summary>
public interface IThrottledResponse
{
    /// <summary>How long the client should wait before its next request, in ms.</summary>
    int ThrottleTimeMs { get; set; }
}
