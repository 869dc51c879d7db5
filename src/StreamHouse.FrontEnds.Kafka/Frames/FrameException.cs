namespace StreamHouse.FrontEnds.Kafka.Frames;

/// <summary>The server cannot serve the received bytes. It closes this connection only.</summary>
/// <param name="reason">The reason for the log.</param>
internal sealed class FrameException(string reason) : Exception(reason);
