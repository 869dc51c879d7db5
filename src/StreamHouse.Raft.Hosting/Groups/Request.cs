namespace StreamHouse.Raft.Hosting.Groups;

internal enum RequestKind : byte
{
    Propose,
    Read,
    ChangeMembership,
    Transfer,
    Status,
    Inspect,
}

/// <summary>A call of the application, on its way through a worker.</summary>
internal sealed class Request(RequestKind kind, ReadOnlyMemory<byte> command = default, object? target = null)
    : TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public RequestKind Kind => kind;

    public ReadOnlyMemory<byte> Command => command;

    /// <summary>The membership of a change, the replica of a transfer, or the action of an inspection.</summary>
    public object? Target => target;

    /// <summary>What the request counts against <see cref="RaftHostOptions.PendingBytesMax"/>.</summary>
    public long Bytes => command.Length + 256L;

    /// <summary>The index that must be applied. For a read that is not confirmed yet, its sequence number.</summary>
    public long Index { get; set; }

    public long Term { get; set; }
}

/// <summary>Bounds the memory of all requests of a node.</summary>
internal sealed class RequestBudget(long bytesMax)
{
    private long _bytes;

    /// <summary>Counts a request of a caller that bounds its requests itself.</summary>
    public void Take(Request request) => Interlocked.Add(ref _bytes, request.Bytes);

    public bool TryTake(Request request)
    {
        if (Interlocked.Add(ref _bytes, request.Bytes) <= bytesMax)
        {
            return true;
        }
        Interlocked.Add(ref _bytes, -request.Bytes);
        return false;
    }

    public void Complete(Request request, object? result = null)
    {
        Interlocked.Add(ref _bytes, -request.Bytes);
        request.SetResult(result);
    }

    public void Fail(Request request, ReplicaError error, string message, NodeId? leader = null)
    {
        Interlocked.Add(ref _bytes, -request.Bytes);
        request.SetException(new ReplicaException(error, message, leader));
    }
}
