namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The outgoing stream of one lane to one peer. It keeps the order of its frames, and reports to <see cref="ITransportEvents"/>.</summary>
internal interface IPeerLink : IAsyncDisposable
{
    bool IsOpen { get; }

    void Start();

    /// <summary>Queues a message until the next <see cref="Flush"/>. Returns false if the stream is closed or its queue is full.</summary>
    bool TrySend<T>(in T message)
        where T : struct, IOutgoing;

    void Flush();

    /// <summary>Ends the delay before the next attempt to connect.</summary>
    void RetryNow();
}
