namespace StreamHouse.FrontEnds.Grpc;

/// <summary>
/// Owns the request of a stream between its codec and its handler. If the client resets the stream while the codec runs, the gRPC library throws
/// and drops the request. This class then releases its buffer.
/// </summary>
internal sealed class UnclaimedRequest : IDisposable
{
    // All calls share one codec, and the library does not say which call a message belongs to.
    private static readonly AsyncLocal<UnclaimedRequest?> OfCall = new();

    private IDisposable? _request;

    /// <summary>Watches the reads of the calling method.</summary>
    public static UnclaimedRequest Watch() => OfCall.Value = new UnclaimedRequest();

    /// <summary>Takes a request from its codec.</summary>
    public static T Hold<T>(T request)
        where T : class, IDisposable
    {
        OfCall.Value?._request = request;
        return request;
    }

    /// <summary>Passes the request to the handler, which must dispose of it.</summary>
    public T Claim<T>(T request)
    {
        _request = null;
        return request;
    }

    /// <inheritdoc/>
    public void Dispose() => Claim(_request)?.Dispose();
}
