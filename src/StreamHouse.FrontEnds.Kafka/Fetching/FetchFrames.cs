using System.Collections.Concurrent;
using StreamHouse.Kafka.Fetch;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>A pool of frames for fetch responses. Each idle frame keeps a small buffer.</summary>
internal sealed class FetchFrames
{
    private const int KeptMax = 64;

    private readonly ConcurrentQueue<FetchResponseFrame> _idle = [];

    /// <summary>Takes a frame from the pool, or creates one.</summary>
    public FetchResponseFrame Rent() => _idle.TryDequeue(out FetchResponseFrame? frame) ? frame : new FetchResponseFrame();

    /// <summary>Returns a frame to the pool.</summary>
    public void Return(FetchResponseFrame frame)
    {
        if (_idle.Count < KeptMax)
        {
            _idle.Enqueue(frame);
        }
        else
        {
            frame.Dispose();
        }
    }
}
