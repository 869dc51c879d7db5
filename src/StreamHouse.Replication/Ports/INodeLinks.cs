namespace StreamHouse.Replication.Ports;

/// <summary>Carries calls to the peer ports of other nodes. Calls may be lost, late and out of order. Thread-safe.</summary>
internal interface INodeLinks
{
    /// <summary>Sends the pieces as one request, and returns the reply. It no longer reads the pieces when the task has ended.</summary>
    /// <exception cref="NodeUnavailableException">No reply has arrived.</exception>
    Task<RentedBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct);

    /// <summary>Returns host and port for each address of a name. Empty if the name has none now.</summary>
    Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct);
}

/// <summary>Answers the calls that arrive at the peer port. Thread-safe.</summary>
internal interface INodeService
{
    /// <summary>Returns the reply, which also carries any refusal. The request is valid until the task has ended.</summary>
    Task<RentedBytes> AnswerAsync(string call, ReadOnlyMemory<byte> request, CancellationToken ct);
}

/// <summary>Bytes in a pooled array. Their one owner disposes them.</summary>
internal sealed class RentedBytes(int length) : IDisposable
{
    private byte[]? _array = ObjectArrays.OfProcess.Rent(length);

    /// <summary>The used length. It can only shrink.</summary>
    public int Length { get; set; } = length;

    public Memory<byte> Memory => (_array ?? throw new ObjectDisposedException(nameof(RentedBytes))).AsMemory(0, Length);

    /// <summary>Copies pieces into one array.</summary>
    public static RentedBytes Join(IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        RentedBytes joined = new(pieces.Sum(static piece => piece.Length));
        Memory<byte> rest = joined.Memory;
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            piece.CopyTo(rest);
            rest = rest[piece.Length..];
        }
        return joined;
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _array, null) is { } array)
        {
            ObjectArrays.OfProcess.Return(array);
        }
    }
}
