using StreamHouse.Contracts;
using StreamHouse.Services.Metrics;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>Counts the open event streams and limits their number.</summary>
internal sealed class EventStreams(HttpApiOptions options, FrontEndMetrics metrics)
{
    private int _open;

    public int Open => Volatile.Read(ref _open);

    /// <summary>Counts a new stream. Disposing the result ends the count.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: the limit is reached.</exception>
    public Place Enter()
    {
        if (Interlocked.Increment(ref _open) > options.EventStreamsMax)
        {
            Interlocked.Decrement(ref _open);
            throw new BrokerException(
                BrokerErrorCode.Overloaded,
                $"{options.EventStreamsMax} event streams are open, which is the limit (Http:EventStreamsMax). Try again later.");
        }
        metrics.ConnectionOpened(FrontEnd.Http);
        return new Place(this);
    }

    private void Leave()
    {
        Interlocked.Decrement(ref _open);
        metrics.ConnectionClosed(FrontEnd.Http);
    }

    /// <summary>One open stream.</summary>
    internal readonly struct Place(EventStreams streams) : IDisposable
    {
        public void Dispose() => streams.Leave();
    }
}
