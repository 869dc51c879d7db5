using System.Net;
using Grpc.Core;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Client.Transport;

/// <content>Moves a busy stream to a <see cref="ProduceLane"/>. The call stays open, and its end is the stream's end.</content>
internal sealed partial class ProduceStream
{
    /// <summary>A stream is busy if it has this many responses within <see cref="BusyWithin"/>.</summary>
    internal const int BusyResponses = 256;

    // Each lane has a thread.
    private const int LanesOfProcessMax = 8;

    private static readonly TimeSpan BusyWithin = TimeSpan.FromSeconds(2);
    private static int _lanesOfProcess;

    private volatile ProduceLane? _lane;
    private TaskCompletionSource? _laneEnded;
    private Task _lastOnCall = Task.CompletedTask;
    private long _countedSince = clock.GetTimestamp();

    private bool IsTimeForLane(ulong responses)
    {
        if (_laneEnded is not null || responses % BusyResponses != 0)
        {
            return false;
        }
        TimeSpan duration = clock.GetElapsedTime(_countedSince);
        _countedSince = clock.GetTimestamp();
        return duration <= BusyWithin;
    }

    private void StartLane(Metadata headers)
    {
        if (transport.LaneAddress is not { } address || headers.GetValue(LaneFormat.Header) is not { } ticket)
        {
            return;
        }
        if (Interlocked.Increment(ref _lanesOfProcess) > LanesOfProcessMax)
        {
            Interlocked.Decrement(ref _lanesOfProcess);
            return;
        }
        _laneEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
        CancellationToken cut = _cut.Token;
        new Thread(() => RunLane(address, ticket, cut)) { IsBackground = true, Name = "streamhouse-lane" }.UnsafeStart();
    }

    private void RunLane(DnsEndPoint address, string ticket, CancellationToken cut)
    {
        try
        {
            using ProduceLane? lane = ProduceLane.TryOpen(address, transport.LaneTls, ticket, cut);
            if (lane is null)
            {
                // For example, a proxy stands before the server.
                transport.LaneAddress = cut.IsCancellationRequested ? transport.LaneAddress : null;
            }
            else if (TryMoveTo(lane))
            {
                ReadLane(lane, cut);
            }
        }
        catch (Exception e) when (ProduceLane.IsOfConnection(e))
        {
            Cut(new StreamHouseException(StreamHouseErrorCode.Unavailable, $"The connection failed: {e.Message}", true, true, e));
        }
        catch (Exception e)
        {
            Cut(Unexpected(e));
        }
        Interlocked.Decrement(ref _lanesOfProcess);
        _laneEnded!.SetResult();
    }

    private bool TryMoveTo(ProduceLane lane)
    {
        lane.Failed = e => Unexpected(e);
        lock (_gate)
        {
            _lane = _isEnded ? null : lane;
            return !_isEnded && _outgoing.Writer.TryComplete();
        }
    }

    private void ReadLane(ProduceLane lane, CancellationToken cut)
    {
        // The lane's first response can overtake the call's last one.
        _lastOnCall.Wait(cut);
        while (lane.Receive() is { } reply)
        {
            if (TryAnswer(reply) is { } error)
            {
                Cut(error);
                return;
            }
        }
    }

    // The end of the call can overtake the lane's last responses. Their batches are stored, so they must not get the call's error.
    // The timeout of the oldest batch ends a silent lane.
    private Task AwaitLastResponsesAsync()
    {
        lock (_gate)
        {
            return _lane is not null && _lastOnCall.IsCompleted && _pending.Count > 0 ? _laneEnded!.Task : Task.CompletedTask;
        }
    }

    // It does not wait for a lane that still connects, because a look-up of a name cannot be cancelled.
    private async Task CloseLaneAsync()
    {
        if (_lane is not null)
        {
            await _laneEnded!.Task.OffContext();
        }
    }
}
