using StreamHouse.Client.Async;

namespace StreamHouse.Client.Groups;

/// <summary>
/// Learns of a rebalance at once, through an extra heartbeat that the server holds. It is only a hint: <see cref="Heartbeats"/> keeps the session,
/// and reports all failures. Disposing of it ends the call.
/// </summary>
internal sealed class RebalanceWatch : IAsyncDisposable
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;

    /// <param name="calls">Sends the heartbeats.</param>
    /// <param name="member">The member in its present generation.</param>
    /// <param name="signals">Gets the signal to join again.</param>
    /// <param name="pace">The least time between two calls, because a server may respond at once.</param>
    /// <param name="clock">Measures that time.</param>
    public RebalanceWatch(MemberCalls calls, MemberIdentity member, MemberSignals signals, TimeSpan pace, TimeProvider clock) =>
        _watching = WatchAsync(calls, member, signals, pace, clock, _stop.Token);

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await _watching.EndOffContext();
        _stop.Dispose();
    }

    private static async Task WatchAsync(
        MemberCalls calls, MemberIdentity member, MemberSignals signals, TimeSpan pace, TimeProvider clock, CancellationToken ct)
    {
        while (true)
        {
            Task paced = Task.Delay(pace, clock, ct);
            try
            {
                if (await calls.HeartbeatAsync(member, Wait, ct).OffContext())
                {
                    signals.Set(MemberSignal.Rejoin);
                    return;
                }
            }
            catch (StreamHouseException e) when (e.IsRetriable)
            {
                // The group may have moved to another server.
            }
            await paced.OffContext();
        }
    }
}
