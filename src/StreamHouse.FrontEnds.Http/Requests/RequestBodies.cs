using System.Buffers;
using System.IO.Pipelines;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Reads request bodies into pooled memory, and limits the memory of all bodies together.</summary>
internal sealed class RequestBodies(HttpApiOptions options)
{
    private long _bytes;

    /// <summary>Size of the bodies now in memory, in bytes.</summary>
    public long BytesInMemory => Volatile.Read(ref _bytes);

    /// <summary>Reads the whole body. The caller disposes the result once it no longer uses any part of it.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: other bodies use up the memory.</exception>
    /// <exception cref="BadHttpRequestException">The body is too large for one request (413), or broken.</exception>
    public async Task<RequestBody> ReadAsync(HttpContext context)
    {
        PipeReader reader = context.Request.BodyReader;
        var body = new RequestBody(this, ReserveDeclared(context.Request));
        try
        {
            while (true)
            {
                ReadResult read = await reader.ReadAsync(context.RequestAborted);
                try
                {
                    Take(body, read.Buffer);
                }
                finally
                {
                    // Read on even after rejecting the body. Otherwise the server would have to close the connection.
                    reader.AdvanceTo(read.Buffer.End);
                }
                if (read.IsCompleted)
                {
                    // The body can end long after the headers with the login.
                    context.Features.Get<Caller>()?.ThrowIfEnded();
                    return body;
                }
            }
        }
        catch
        {
            body.Dispose();
            throw;
        }
    }

    internal void Return(int bytes) => Interlocked.Add(ref _bytes, -bytes);

    // A buffer of the declared size saves copies. But a client may send nothing, so declared sizes get only half of the limit.
    private int ReserveDeclared(HttpRequest request)
    {
        int declared = (int)Math.Min(request.ContentLength ?? 0, options.BodyBytesMax);
        return TryReserve(declared, options.BodiesBytesMax / 2) ? declared : 0;
    }

    private bool TryReserve(long bytes, long bytesMax)
    {
        if (Interlocked.Add(ref _bytes, bytes) <= bytesMax)
        {
            return true;
        }
        Interlocked.Add(ref _bytes, -bytes);
        return false;
    }

    private void Take(RequestBody body, in ReadOnlySequence<byte> bytes)
    {
        // Kestrel enforces the same limit. This check also covers other hosts, such as tests.
        if (body.Length + bytes.Length > options.BodyBytesMax)
        {
            throw new BadHttpRequestException("The request body is too large.", StatusCodes.Status413PayloadTooLarge);
        }
        if (body.Length + bytes.Length - body.CountedBytes is > 0 and var more && !TryReserve(more, options.BodiesBytesMax))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "Other request bodies use up the memory (Http:BodiesBytesMax). Try again shortly.");
        }
        body.Append(bytes);
    }
}

/// <summary>One request's body.</summary>
internal sealed class RequestBody(RequestBodies owner, int reservedBytes) : IDisposable
{
    private readonly PooledWriter _bytes = new(Math.Max(reservedBytes, 1024));

    public ReadOnlyMemory<byte> Bytes => _bytes.Written;

    public int Length => _bytes.Length;

    /// <summary>The bytes that count towards the limit of all bodies.</summary>
    public int CountedBytes => Math.Max(reservedBytes, Length);

    public void Append(in ReadOnlySequence<byte> bytes)
    {
        foreach (ReadOnlyMemory<byte> piece in bytes)
        {
            _bytes.Write(piece.Span);
        }
    }

    public void Dispose()
    {
        owner.Return(CountedBytes);
        _bytes.Dispose();
    }
}
