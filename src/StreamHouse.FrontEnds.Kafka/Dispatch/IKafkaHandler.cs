using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.Kafka;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>Serves one API.</summary>
/// <typeparam name="TRequest">The request type.</typeparam>
/// <typeparam name="TResponse">The response type. A disposable response is disposed after it has been sent or dropped.</typeparam>
internal interface IKafkaHandler<TRequest, TResponse>
    where TRequest : IKafkaMessage<TRequest>
    where TResponse : IKafkaMessage<TResponse>
{
    /// <summary>
    /// Serves a request. The server calls it in the order of a connection's requests, without waiting for earlier ones to complete. Work that depends
    /// on this order must start before the first await. Responses are sent in request order.
    /// </summary>
    /// <param name="request">The request. It does not reference the connection's buffers.</param>
    /// <param name="call">The client and the request's header.</param>
    /// <exception cref="BrokerException">Becomes the response of <see cref="Refuse"/>. So does any other exception, which is also logged.</exception>
    /// <exception cref="FrameException">Closes the connection, if the method throws it before it returns.</exception>
    ValueTask<TResponse> HandleAsync(TRequest request, KafkaCall call);

    /// <summary>Whether <see cref="IsShort"/> is ever true. If not, the event loop does not parse the requests.</summary>
    bool HasShortRequests => false;

    /// <summary>Whether the event loop may start a request. See <see cref="KafkaApi.TryBeginShort"/>.</summary>
    bool IsShort(TRequest request) => false;

    /// <summary>
    /// Creates the response for a request that failed as a whole. If the response has no overall error field, every part carries the error.
    /// </summary>
    TResponse Refuse(TRequest request, KafkaErrorCode error, string message);
}

/// <summary>The context of a request.</summary>
/// <param name="Client">The client.</param>
/// <param name="Version">The request's version.</param>
/// <param name="ClientId">What the client calls itself, or null.</param>
internal readonly record struct KafkaCall(KafkaClient Client, short Version, string? ClientId)
{
    private readonly Caller? _caller = Client.Login.Caller;

    /// <summary>Who sent the request. The requests of a login have no caller.</summary>
    public Caller Caller => _caller ?? throw new InvalidOperationException("The client has not logged in.");
}
