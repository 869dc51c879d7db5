using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.Client.Routing;
using StreamHouse.Client.Transport;

namespace StreamHouse.Client;

/// <summary>Calls the server, and retries retriable failures with backoff until the timeout.</summary>
internal sealed class RetryingCaller(IClientTransport transport, RetryOptions options, TimeSpan timeout, TimeProvider clock, Random random)
{
    /// <summary>Calls a method. An error of a partition in the response counts as a failure of the call.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">Its request.</param>
    /// <param name="isRepeatable">Whether calling again is harmless if the outcome of the last call is unknown.</param>
    /// <param name="ct">Cancels the call and the waits.</param>
    /// <exception cref="StreamHouseException">The call failed permanently or timed out.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, bool isRepeatable, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        Backoff backoff = new(options, random);
        long startedAt = clock.GetTimestamp();
        StreamHouseException? before = null;
        while (true)
        {
            TimeSpan remaining = timeout - clock.GetElapsedTime(startedAt);
            TimeSpan delay;
            try
            {
                TimeSpan limit = remaining > TimeSpan.Zero ? remaining : TimeSpan.FromMilliseconds(1);
                TResponse answer = await transport.CallAsync(method, request, limit, ct).OffContext();
                return PartitionRequests.ErrorsIn(answer).FirstOrDefault() is { } error ? throw ErrorMapping.ToException(error) : answer;
            }
            catch (StreamHouseException e) when (e.IsRetriable && (isRepeatable || !e.IsOutcomeUnknown))
            {
                delay = backoff.Next();
                if (clock.GetElapsedTime(startedAt) + delay >= timeout)
                {
                    if (before is not null && e.Code == StreamHouseErrorCode.TimedOut)
                    {
                        throw CutShort(before, e);
                    }
                    throw;
                }
                before = e;
            }
            await Task.Delay(delay, clock, ct).OffContext();
        }
    }

    /// <summary>Calls a method without retries, for a caller that polls.</summary>
    public Task<TResponse> CallOnceAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => transport.CallAsync(method, request, timeout, ct);

    /// <summary>Makes one attempt at a call that the server may hold for <paramref name="wait"/>.</summary>
    public Task<TResponse> PollAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request, TimeSpan wait, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() =>
        transport.CallAsync(method, request, timeout + wait, ct);

    /// <summary>Follows the events of the cluster. A stream has no timeout, so its retries never end.</summary>
    public IAsyncEnumerable<ClusterEvent> WatchClusterAsync(CancellationToken ct) =>
        new ClusterWatcher(transport, options, clock, random).WatchAsync(ct);

    // The last attempt had little time left, so its timeout says less than the failure before it.
    private static StreamHouseException CutShort(StreamHouseException before, StreamHouseException last) => new(
        before.Code,
        $"{before.Message} The last retry timed out.",
        before.IsRetriable,
        before.IsOutcomeUnknown || last.IsOutcomeUnknown,
        before)
    {
        Topic = before.Topic,
        Partition = before.Partition,
        LogStartOffset = before.LogStartOffset,
        HighWatermark = before.HighWatermark,
    };
}
