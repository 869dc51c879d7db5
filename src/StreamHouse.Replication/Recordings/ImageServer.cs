using System.Buffers.Binary;
using StreamHouse.Broker.Async;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Records;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Recordings;

/// <summary>Asks for a copy of the metadata file that has at least entry <paramref name="Index"/>.</summary>
internal sealed record ImageRequest(int Node, long Index);

/// <summary>A copy of the file. The number tells it from earlier ones.</summary>
internal sealed record ImageOffer(Guid Run, long Number, long Bytes);

/// <summary>Asks for a piece. The reply has the bytes and their CRC-32C.</summary>
internal sealed record ImagePiece(int Node, ImageOffer Offer, long Position);

/// <summary>Hands copies of the metadata file to the nodes that lag, one for each. Thread-safe.</summary>
internal sealed class ImageServer : IDisposable
{
    public const int PieceBytes = 1 << 20;

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(30);

    /// <summary>After the last piece, the receiver needs this long to install the file and to ask for the entries after it.</summary>
    private static readonly TimeSpan InstallTime = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly ReplicatedTables _tables;
    private readonly Guid _run;
    private readonly TimeProvider _clock;
    private readonly AsyncGate _copying = new(1);
    private readonly Dictionary<int, Offered> _offered = [];
    private readonly Dictionary<int, Lazy<Task<ImageOffer>>> _making = [];
    private long _number;
    private long? _finishedAt;
    private bool _isClosed;

    public ImageServer(ReplicatedTables tables, Guid run, NodeTasks tasks)
    {
        (_tables, _run, _clock) = (tables, run, tasks.Clock);
        tasks.Repeat("removal of unused images", new AsyncSignal(_clock), _ =>
        {
            Drop(offered => _clock.GetElapsedTime(offered.UsedAt) > IdleMax);
            return Task.FromResult(IdleMax);
        });
    }

    /// <summary>Whether a node is copying the file. A compaction would remove the entries that it needs next.</summary>
    public bool IsInUse
    {
        get
        {
            lock (_lock)
            {
                return !_copying.IsIdle || _offered.Count > 0 || (_finishedAt is { } at && _clock.GetElapsedTime(at) < InstallTime);
            }
        }
    }

    /// <summary>Offers a copy. A repeated request gets the same one, because copying may take longer than a call.</summary>
    public Task<ImageOffer> OpenAsync(ImageRequest request)
    {
        Lazy<Task<ImageOffer>>? making;
        lock (_lock)
        {
            if (_offered.GetValueOrDefault(request.Node) is { } offered && offered.Index >= request.Index)
            {
                _offered[request.Node] = offered with { UsedAt = _clock.GetTimestamp() };
                return Task.FromResult(offered.Offer);
            }
            if (!_making.TryGetValue(request.Node, out making))
            {
                _making[request.Node] = making = new(() => MakeAsync(request));
            }
        }
        return making.Value;
    }

    public Task<RentedBytes> ReadAsync(ImagePiece piece) => Replies.FillAsync(PieceBytes + sizeof(uint), reply =>
    {
        lock (_lock)
        {
            if (_offered.GetValueOrDefault(piece.Node) is not { } offered || offered.Offer != piece.Offer)
            {
                throw new NodeUnavailableException("The node has dropped this copy of its metadata.");
            }
            Span<byte> bytes = reply.Span[..(int)Math.Min(PieceBytes, offered.Offer.Bytes - piece.Position)];
            offered.Image.Read(piece.Position, bytes);
            BinaryPrimitives.WriteUInt32LittleEndian(reply.Span[bytes.Length..], Crc32C.Compute(bytes));
            _offered[piece.Node] = offered with { UsedAt = _clock.GetTimestamp() };
            if (piece.Position + bytes.Length == offered.Offer.Bytes)
            {
                _finishedAt = _clock.GetTimestamp();
                Drop(o => o.Node == piece.Node);
            }
            return Task.FromResult(bytes.Length + sizeof(uint));
        }
    });

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            Drop(static _ => true);
        }
    }

    private async Task<ImageOffer> MakeAsync(ImageRequest request)
    {
        await _copying.EnterAsync();
        try
        {
            Drop(offered => offered.Node == request.Node);
            long index = _tables.Sync();
            if (index < request.Index)
            {
                throw new NodeUnavailableException($"The node does not have entry {request.Index}.");
            }
            IMetadataImage image = await _tables.File.CopyAsync();
            lock (_lock)
            {
                if (_isClosed)
                {
                    image.Dispose();
                    throw new NodeUnavailableException("The node stops.");
                }
                Invariant.Check(!_offered.ContainsKey(request.Node), "A node is offered one image at a time.");
                ImageOffer offer = new(_run, ++_number, image.Bytes);
                _offered[request.Node] = new(request.Node, index, offer, image, _clock.GetTimestamp());
                return offer;
            }
        }
        finally
        {
            lock (_lock)
            {
                _making.Remove(request.Node);
            }
            _copying.Leave();
        }
    }

    private void Drop(Func<Offered, bool> isDue)
    {
        lock (_lock)
        {
            foreach (Offered offered in _offered.Values.Where(isDue).ToArray())
            {
                _offered.Remove(offered.Node);
                offered.Image.Dispose();
            }
        }
    }

    private sealed record Offered(int Node, long Index, ImageOffer Offer, IMetadataImage Image, long UsedAt);
}
