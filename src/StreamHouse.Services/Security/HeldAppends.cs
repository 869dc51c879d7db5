using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Routing;

namespace StreamHouse.Services.Security;

/// <summary>
/// Appends the batches of one request for a client that does not know about splits. A batch for a closed child waits here until the child opens.
/// For one caller at a time.
/// </summary>
internal sealed class HeldAppends(CheckedProduce produce, Acks acks, TimeProvider clock, CancellationToken ct)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    // A parent accepts moved keys for 30 s at most, and then uploads its tail.
    private static readonly TimeSpan HoldTimeMax = TimeSpan.FromSeconds(45);

    private readonly long _startedAt = clock.GetTimestamp();
    private Dictionary<int, Task<Task<AppendResult>>>? _lastHeld;

    /// <summary>Completes when no batch is held any more. It never fails.</summary>
    public Task Released => _lastHeld is null ? Task.CompletedTask : Task.WhenAll(_lastHeld.Values);

    /// <summary>Appends a batch after the earlier ones of its partition. The memory must stay valid until <see cref="Released"/>.</summary>
    public Task<AppendResult> Append(int partition, ReadOnlyMemory<byte> batch)
    {
        Task<Task<AppendResult>>? before = _lastHeld?.GetValueOrDefault(partition);
        if (before is null && !SplitPlacement.MayBeClosed(produce.Topic!, partition, clock.GetUtcNow()))
        {
            return produce.AppendCopy(partition, batch.Span, acks);
        }
        return ((_lastHeld ??= [])[partition] = before is null ? OpenAsync(partition, batch) : FollowAsync(before, partition, batch)).Unwrap();
    }

    private static bool IsClosed(Task<AppendResult> append) => append is { IsCompletedSuccessfully: true, Result.Error: BrokerErrorCode.Overloaded };

    // Only the first batch tries. Otherwise the child could open between two batches, and store the second one first.
    private async Task<Task<AppendResult>> OpenAsync(int partition, ReadOnlyMemory<byte> batch)
    {
        while (true)
        {
            Task<AppendResult> append = produce.AppendCopy(partition, batch.Span, acks);
            await ((Task)append).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!IsClosed(append) || ct.IsCancellationRequested || clock.GetElapsedTime(_startedAt) >= HoldTimeMax)
            {
                return append;
            }
            await Task.Delay(RetryInterval, clock, CancellationToken.None);
        }
    }

    private async Task<Task<AppendResult>> FollowAsync(Task<Task<AppendResult>> before, int partition, ReadOnlyMemory<byte> batch)
    {
        Task<AppendResult> earlier = await before;
        return IsClosed(earlier) ? earlier : produce.AppendCopy(partition, batch.Span, acks);
    }
}
