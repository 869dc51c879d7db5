using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>A request with its parsed header.</summary>
/// <param name="Bytes">The whole request, including the header. Retain its buffer to use it after <see cref="KafkaApi.Begin"/> has returned.</param>
/// <param name="Header">The header.</param>
/// <param name="BodyAt">Position of the body.</param>
/// <param name="Client">The client that sent it.</param>
/// <param name="Arrived">Timestamp of its arrival.</param>
internal readonly record struct RequestFrame(BufferSlice Bytes, RequestHeader Header, int BodyAt, KafkaClient Client, long Arrived)
{
    /// <summary>About the memory that one element of a request's arrays takes, with its answer. In the request it can be two bytes.</summary>
    public const int ElementBytes = 256;

    /// <summary>The most elements that all arrays of the body may have together.</summary>
    public int ElementsMax { get; init; }

    /// <summary>The request's context.</summary>
    public KafkaCall Call => new(Client, Header.ApiVersion, Header.ClientId);

    /// <summary>The body.</summary>
    public ReadOnlySpan<byte> Body => Bytes.Span[BodyAt..];

    /// <summary>Returns a reader at the start of the body.</summary>
    public KafkaReader ReadBody() => new(Body, ElementsMax) { LimitAdvice = "Kafka:WholeRequestBytesMax allows one for each 256 bytes." };
}

/// <summary>
/// Parses and starts the requests of one API. Most APIs combine an <see cref="IKafkaHandler{TRequest, TResponse}"/> with a generated codec.
/// </summary>
internal abstract class KafkaApi
{
    /// <summary><see cref="TryBeginShort"/> is only called for requests up to this size. That includes Java's default batch.</summary>
    public const int ShortBytesMax = 32 * 1024;

    /// <summary>Starts a request. See <see cref="IKafkaHandler{TRequest, TResponse}.HandleAsync"/> for the order.</summary>
    /// <exception cref="KafkaFormatException">The body is not a valid request. The server closes the connection.</exception>
    public abstract PendingReply Begin(in RequestFrame frame);

    /// <summary>Starts a request if that takes a few microseconds at most. The event loop then need not wake another thread.</summary>
    /// <returns>Null if it may take longer. The request has not been started then.</returns>
    /// <exception cref="KafkaFormatException">The body is not a valid request. The server closes the connection.</exception>
    public virtual PendingReply? TryBeginShort(in RequestFrame frame) => null;

    /// <summary>Answers a request with an error, without starting it.</summary>
    /// <exception cref="KafkaFormatException">The body is not a valid request. The server closes the connection.</exception>
    public abstract PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message);
}
