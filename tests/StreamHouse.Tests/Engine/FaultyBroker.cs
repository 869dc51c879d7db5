using System.Collections.Concurrent;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Wraps the real engine. A test can watch its calls, and give answers that a healthy engine never gives.</summary>
internal sealed class FaultyBroker(IBroker engine)
{
    // Drops returned buffers at once, so that its size is that of the rented ones.
    private readonly BufferPool _buffers = new(0);
    private int _waitingFetches;

    /// <summary>What the front end gets in place of the engine.</summary>
    public IBroker Broker => field ??= Proxy.Over(engine, Answer);

    /// <summary>Answers an append, or returns null to leave it to the engine.</summary>
    public Func<AppendRequest, Task<AppendResult>?>? OnAppend { get; set; }

    /// <summary>If set, runs as the health check.</summary>
    public Func<Task<HealthReport>>? Health { get; set; }

    public BrokerStatus? Status { get; set; }

    public IClusterAdmin? Admin { get; set; }

    public bool HasOlderServers { get; set; }

    /// <summary>If set, fetches return their batches in pieces of at most this size, as the interface allows.</summary>
    public int? PieceBytesMax { get; set; }

    public int WaitingFetches => Volatile.Read(ref _waitingFetches);

    /// <summary>Requested consistency of each read and offset search, in order.</summary>
    public ConcurrentQueue<ReadConsistency> Asked { get; } = [];

    private object? Answer(string method, object?[] args)
    {
        if (method == nameof(IPartitions.FindOffsetAsync))
        {
            Asked.Enqueue(args.OfType<ReadConsistency>().Single());
        }
        return method switch
        {
            $"get_{nameof(IBroker.Partitions)}" => Proxy.Over(engine.Partitions, Answer),
            $"get_{nameof(IBroker.Cluster)}" => Proxy.Over(engine.Cluster, Answer),
            $"get_{nameof(IBroker.Server)}" => Proxy.Over(engine.Server, Answer),
            $"get_{nameof(IBroker.Buffers)}" => _buffers,
            $"get_{nameof(ICluster.Admin)}" => Admin,
            $"get_{nameof(ICluster.HasOlderServers)}" => HasOlderServers,
            $"get_{nameof(IServerInfo.Status)}" => Status,
            nameof(IServerInfo.CheckHealthAsync) => Health?.Invoke(),
            nameof(IPartitions.Append) => OnAppend?.Invoke((AppendRequest)args[0]!),
            nameof(IPartitions.FetchAsync) => new ValueTask<FetchResult>(FetchAsync((FetchRequest)args[0]!, (CancellationToken)args[1]!)),
            _ => null,
        };
    }

    private async Task<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        Asked.Enqueue(request.Consistency);
        Task<FetchResult> fetch = engine.Partitions.FetchAsync(request, ct).AsTask();
        if (!fetch.IsCompleted && request.WaitMax > TimeSpan.Zero)
        {
            Interlocked.Increment(ref _waitingFetches);
            await ((Task)fetch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref _waitingFetches);
        }
        if (PieceBytesMax is not { } bytesMax)
        {
            return await fetch;
        }
        using FetchResult whole = await fetch;
        return new FetchResult([.. whole.Partitions.Select(partition => Cut(partition, bytesMax))]);
    }

    private PartitionFetch Cut(PartitionFetch whole, int bytesMax)
    {
        PartitionFetch cut = new()
        {
            Partition = whole.Partition, Error = whole.Error, LeaderEpoch = whole.LeaderEpoch,
            LogStartOffset = whole.LogStartOffset, HighWatermark = whole.HighWatermark, LastStableOffset = whole.LastStableOffset,
        };
        foreach (byte[] piece in whole.Slices.SelectMany(slice => slice.Span.ToArray()).Chunk(bytesMax))
        {
            SharedBuffer buffer = _buffers.Rent(piece.Length);
            piece.CopyTo(buffer.Span);
            cut.Add(new BufferSlice(buffer, 0, piece.Length));
        }
        return cut;
    }
}
