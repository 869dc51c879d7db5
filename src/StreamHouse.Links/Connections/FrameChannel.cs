using System.Buffers.Binary;
using System.Security.Authentication;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Kafka;
using StreamHouse.Links.Settings;
using StreamHouse.PlainText;

namespace StreamHouse.Links.Connections;

/// <summary>Exchanges frames with one broker, one at a time and each in limited time. Any failure closes it.</summary>
/// <param name="stream">The connection, which the channel owns.</param>
/// <param name="address">The broker.</param>
/// <param name="timeout">See <see cref="SourceOptions.Timeout"/>.</param>
/// <param name="closed">Runs once, at the end.</param>
internal sealed class FrameChannel(Stream stream, SourceAddress address, TimeSpan timeout, Action closed) : IDisposable
{
    // A slow line may need long for a large response. So each step of this size gets the whole time limit.
    private const int StepBytes = 256 << 10;

    private readonly byte[] _head = new byte[2 * sizeof(int)];
    private int _isClosed;

    public SourceAddress Address => address;

    public bool IsClosed => Volatile.Read(ref _isClosed) != 0;

    /// <summary>Whether the other end or the network has ended the connection. Brokers do that to idle ones.</summary>
    public bool WasCut { get; set; }

    /// <summary>The likely reason if the broker closes the connection now: a sentence after a space. The next response clears it.</summary>
    public string Hint { get; set; } = "";

    /// <summary>Sends a request, and reads its response.</summary>
    /// <param name="request">The whole frame.</param>
    /// <param name="correlationId">The id in it.</param>
    /// <param name="wait">How long the broker may rightly hold the request.</param>
    /// <param name="memory">Receives the response.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<Response> ExchangeAsync(
        ReadOnlyMemory<byte> request, int correlationId, TimeSpan wait, ResponseMemory memory, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout + wait);
        Response? response = null;
        string late = "did not respond";
        try
        {
            await stream.WriteAsync(request, limit.Token);
            int bytes = await ReadHeadAsync(correlationId, memory.BytesMax, limit.Token);
            (Hint, late) = ("", "responded, but the link's other responses did not free their memory");
            response = await memory.RentAsync(bytes, limit.Token);
            late = "did not finish its response";
            for (Memory<byte> rest = response.Bytes.Memory; !rest.IsEmpty;)
            {
                limit.CancelAfter(timeout);
                rest = rest[await stream.ReadAtLeastAsync(rest, Math.Min(rest.Length, StepBytes), throwOnEndOfStream: true, limit.Token)..];
            }
            return response;
        }
        catch (Exception e)
        {
            bool wasClosed = IsClosed;
            Dispose();
            response?.Dispose();
            ct.ThrowIfCancellationRequested();
            if (e is LinkException or not (IOException or OperationCanceledException or ObjectDisposedException or AuthenticationException))
            {
                throw;
            }
            WasCut = !wasClosed && !limit.IsCancellationRequested;
            throw new LinkException(
                wasClosed ? $"The connection to {address} is closed."
                : !WasCut ? $"{address} {late} within {Durations.Format((long)timeout.TotalMilliseconds)}."
                : response is null ? $"{address} closed the connection.{Hint}" : $"{address} closed the connection in the middle of a response.",
                e);
        }
    }

    /// <summary>Closes the channel, and returns the exception for a response that breaks the protocol.</summary>
    /// <param name="why">A sentence.</param>
    public LinkException Nonsense(string why)
    {
        Dispose();
        return new LinkException($"{address} sent an invalid response. {why}");
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            stream.Dispose();
            closed();
        }
    }

    /// <returns>The number of bytes after the correlation id.</returns>
    private async Task<int> ReadHeadAsync(int correlationId, int bytesMax, CancellationToken ct)
    {
        int read = await stream.ReadAtLeastAsync(_head, KafkaFrame.LengthBytes, throwOnEndOfStream: true, ct);
        int length = BinaryPrimitives.ReadInt32BigEndian(_head);
        if (length < sizeof(int) || length - sizeof(int) > bytesMax)
        {
            throw _head switch
            {
                [(byte)'H', (byte)'T', (byte)'T', (byte)'P', ..] =>
                    new LinkException($"{address} speaks HTTP. A link needs the source's Kafka port."),
                [0x15 or 0x16, 3, ..] => new LinkException($"{address} speaks TLS. Set the link's Tls to true."),
                _ => Nonsense($"It announces {length} bytes, and the limit is {bytesMax}."),
            };
        }
        await stream.ReadExactlyAsync(_head.AsMemory(read), ct);
        return BinaryPrimitives.ReadInt32BigEndian(_head.AsSpan(KafkaFrame.LengthBytes)) == correlationId
            ? length - sizeof(int) : throw Nonsense("It belongs to another request, or this is no Kafka port.");
    }
}
