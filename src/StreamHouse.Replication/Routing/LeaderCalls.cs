using StreamHouse.Broker.Metadata;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Routing;

/// <summary>How a call to the leader is sent.</summary>
/// <param name="Name">See <see cref="CallNames"/>.</param>
/// <param name="MayRepeat">Whether it may go to the next leader although its outcome is unknown.</param>
internal sealed record LeaderCall(string Name, bool MayRepeat)
{
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>After this time without a reply, the process looks for a newer leader.</summary>
    public TimeSpan DoubtAfter { get; init; } = TimeSpan.FromMilliseconds(250);
}

/// <summary>Sends calls to the leader, and follows it when it changes. Thread-safe.</summary>
internal sealed class LeaderCalls(NodeCalls calls, LeaderFinder finder, TimeProvider clock)
{
    private static readonly TimeSpan DoubtInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Sends JSON, and returns the JSON of the reply.</summary>
    public async Task<TReply> AskAsync<TReply>(LeaderCall call, object head, CancellationToken ct)
    {
        using RentedBytes reply = await SendAsync(call, _ => head, default, ct);
        return ClusterJson.Read<TReply>(reply.Memory.Span);
    }

    /// <param name="call">The call.</param>
    /// <param name="head">Creates the head of each attempt.</param>
    /// <param name="body">The body.</param>
    /// <param name="ct">Ends the wait. The call may still take effect.</param>
    /// <exception cref="MetadataUnavailableException">No leader has answered. The outcome is unknown.</exception>
    public async Task<RentedBytes> SendAsync(LeaderCall call, Func<KnownLeader, object> head, ReadOnlyMemory<byte> body, CancellationToken ct)
    {
        long began = clock.GetTimestamp();
        while (true)
        {
            KnownLeader leader = await finder.FindAsync(ct);
            NodeUnavailableException fault;
            try
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, leader.Replaced.Token);
                using ITimer slow = clock.CreateTimer(static f => ((LeaderFinder)f!).NoteSlowCall(), finder, call.DoubtAfter, DoubtInterval);
                return await calls.SendAsync(leader.Target, call.Name, head(leader), body, call.Limit, either.Token);
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                fault = new("Another node has taken over meanwhile.");
            }
            catch (NodeUnavailableException e)
            {
                finder.Forget(leader);
                fault = e;
            }
            if (!(call.MayRepeat || fault.HadNoEffect) || clock.GetElapsedTime(began) > LeaderFinder.Patience)
            {
                throw new MetadataUnavailableException($"The leader of the metadata has not answered: {fault.Message}", fault);
            }
        }
    }
}
