using System.Buffers.Binary;
using StreamHouse.Broker.Async;
using StreamHouse.Records;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Recordings;

/// <summary>Fetches and installs the leader's metadata file, one at a time. Thread-safe.</summary>
internal sealed class ImageFetcher
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly ReplicatedTables _tables;
    private readonly NodeCalls _calls;
    private readonly NodeTasks _tasks;
    private readonly int _self;
    private readonly AsyncSignal _wake;
    private Wish? _wish;
    private CancellationTokenSource? _fetching;

    public ImageFetcher(ReplicatedTables tables, NodeCalls calls, int self, NodeTasks tasks)
    {
        (_tables, _calls, _self, _tasks, _wake) = (tables, calls, self, tasks, new(tasks.Clock));
        tasks.Repeat("copy of the metadata", _wake, StepAsync);
    }

    /// <summary>Asks for a file with at least entry <paramref name="index"/>. A new leader replaces the fetch from the former one.</summary>
    public void Begin(int leader, long index, Action fetched)
    {
        CancellationTokenSource? outdated;
        lock (_lock)
        {
            if (_wish?.Leader == leader)
            {
                return;
            }
            (_wish, outdated) = (new(leader, index, fetched), _fetching);
        }
        outdated?.Cancel();
        _wake.Set();
    }

    private async Task<TimeSpan> StepAsync(CancellationToken ct)
    {
        // It is never disposed, because Begin may cancel it after the fetch has ended.
        CancellationTokenSource fetching = new();
        Wish? wish;
        lock (_lock)
        {
            (wish, _fetching) = (_wish, fetching);
        }
        if (wish is not null)
        {
            await using CancellationTokenRegistration stop = ct.Register(fetching.Cancel);
            bool isFetched = await TryFetchAsync(wish, fetching.Token);
            lock (_lock)
            {
                _wish = ReferenceEquals(_wish, wish) ? null : _wish;
            }
            if (isFetched)
            {
                wish.Fetched();
            }
        }
        return Timeout.InfiniteTimeSpan;
    }

    // After a failure, the leader's next snapshot starts another attempt.
    private async Task<bool> TryFetchAsync(Wish wish, CancellationToken ct)
    {
        try
        {
            CallTarget leader = _calls.Find(wish.Leader);
            ImageOffer offer = await _calls.AskAsync<ImageOffer>(leader, CallNames.OpenImage, new ImageRequest(_self, wish.Index), CallTimeout, ct);
            using IMetadataImage image = _tables.File.CreateImage();
            while (image.Bytes < offer.Bytes)
            {
                using RentedBytes piece = await _calls.SendAsync(
                    leader, CallNames.ReadImage, new ImagePiece(_self, offer, image.Bytes), default, CallTimeout, ct);
                image.Append(Checked(piece.Memory.Span));
            }
            _tables.Install(image, wish.Index);
            string name = _calls.NameOf(wish.Leader);
            _tasks.Logger.ImageInstalled(name, offer.Bytes, _tables.Applied);
            return true;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception e) when (NodeTasks.IsPassing(e))
        {
            _tasks.Logger.ImageFailed(_calls.NameOf(wish.Leader), e.Message);
            return false;
        }
    }

    private static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> piece) =>
        piece.Length > sizeof(uint) && Crc32C.Compute(piece[..^sizeof(uint)]) == BinaryPrimitives.ReadUInt32LittleEndian(piece[^sizeof(uint)..])
            ? piece[..^sizeof(uint)]
            : throw new IOException("A piece of the file has a wrong checksum.");

    private sealed record Wish(int Leader, long Index, Action Fetched);
}
