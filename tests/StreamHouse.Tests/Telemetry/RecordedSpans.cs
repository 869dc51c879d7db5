using System.Collections.Concurrent;
using System.Diagnostics;

namespace StreamHouse.Tests.Telemetry;

/// <summary>Collects the ended spans of a source.</summary>
internal sealed class RecordedSpans : IDisposable
{
    private readonly ConcurrentQueue<Activity> _ended = new();
    private readonly ActivityListener _listener;

    public RecordedSpans(string source, bool samplesNewTraces)
    {
        _listener = new ActivityListener
        {
            ShouldListenTo = s => s.Name == source,
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
                (span.Parent == default ? samplesNewTraces : span.Parent.TraceFlags.HasFlag(ActivityTraceFlags.Recorded))
                    ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = _ended.Enqueue,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public Activity[] Named(string name) => [.. _ended.Where(s => s.DisplayName == name)];

    public void Dispose() => _listener.Dispose();
}
