using System.Runtime.ExceptionServices;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Uploads;

/// <summary>
/// Stores slices as one object. If the PUT stalls, sends another copy under a new object id. Uses the first copy to arrive, and cancels the others.
/// They get tombstones, because they may arrive anyway.
/// </summary>
internal sealed class SegmentPut(
    IReadOnlyList<SealedSlice> slices, UploadOptions options, PutTimes times, UploadServices services, RunningTasks running, CancellationToken stopped)
    : IProgress<long>
{
    private readonly Lock _lock = new();
    private readonly AsyncSignal _copyEnded = new(services.Clock);
    private readonly List<ProgressLimit> _copies = [];
    private SegmentObject? _stored;
    private Exception? _error;
    private long _lastProgress;

    /// <summary>Receives the progress of all copies.</summary>
    public required IProgress<long> Progress { get; init; }

    /// <summary>Whether the object gets a parked key, and so goes to the servers' disks.</summary>
    public bool Parks { get; init; }

    /// <summary>Returns the stored object. Fails if all copies have failed.</summary>
    public async Task<SegmentObject> RunAsync()
    {
        Send();
        while (true)
        {
            TimeSpan left = UntilStalled();
            if (left == TimeSpan.Zero)
            {
                // If no PUT may be sent again now, check again after the same time.
                Volatile.Write(ref _lastProgress, services.Clock.GetTimestamp());
                if (times.TryRepeat())
                {
                    UploadLog.UploadStalled(services.Logger, slices.Count);
                    services.Metrics.UploadRepeated();
                    Send();
                }
                continue;
            }
            await _copyEnded.WaitAsync(left);
            if (Stored() is { } stored)
            {
                return stored;
            }
        }
    }

    /// <summary>Called when a copy makes progress, and with 0 when it begins or repeats a request.</summary>
    public void Report(long value)
    {
        Volatile.Write(ref _lastProgress, services.Clock.GetTimestamp());
        Progress.Report(value);
    }

    private TimeSpan UntilStalled()
    {
        TimeSpan time = times.StallTime;
        if (time == Timeout.InfiniteTimeSpan)
        {
            return time;
        }
        int copies;
        lock (_lock)
        {
            copies = Math.Max(1, _copies.Count);
        }
        TimeSpan left = (time * copies) - services.Clock.GetElapsedTime(Volatile.Read(ref _lastProgress));
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    private SegmentObject? Stored()
    {
        lock (_lock)
        {
            if (_stored is null && _copies.Count == 0)
            {
                ExceptionDispatchInfo.Throw(_error!);
            }
            return _stored;
        }
    }

    private void Send()
    {
        ProgressLimit limit = new(options.UploadTimeout, services.Clock, next: this, stopped);
        lock (_lock)
        {
            _copies.Add(limit);
        }
        Report(0);
        running.Add(SendAsync(limit));
    }

    // Never fails: RunAsync gets the error.
    private async Task SendAsync(ProgressLimit limit)
    {
        // A copy may outlive the upload, so it holds the buffers itself.
        foreach (SealedSlice slice in slices)
        {
            slice.Retain();
        }
        long started = services.Clock.GetTimestamp();
        SegmentObject? segment = null;
        long storedBytes = 0;
        try
        {
            segment = Build();
            await services.Objects.PutAsync(segment.Key, segment.Content, limit, limit.Token);
            storedBytes = segment.Bytes;
            times.Note(services.Clock.GetElapsedTime(started));
            services.Metrics.Usage.CountPut(
                slices.Select(static s => (s.Partition.Partition.Topic, s.Bytes)), services.Objects.RequestsToPut(segment.Bytes));
            End(limit, segment, error: null);
        }
        catch (Exception e)
        {
            End(limit, segment: null, e);
        }
        finally
        {
            foreach (SealedSlice slice in slices)
            {
                slice.Release();
            }
        }
        if (segment is not null && !ReferenceEquals(segment, Volatile.Read(ref _stored)))
        {
            services.Unused.Add(segment.Id, segment.Key, storedBytes);
        }
    }

    private void End(ProgressLimit limit, SegmentObject? segment, Exception? error)
    {
        limit.Dispose();
        lock (_lock)
        {
            _copies.Remove(limit);
            _stored ??= segment;
            _error = error;
            if (_stored is not null)
            {
                _copies.ForEach(static c => c.Cancel());
            }
        }
        _copyEnded.Set();
    }

    private SegmentObject Build()
    {
        SegmentBuilder builder = new(services.Random.NextGuid(), services.ClusterId, slices[0].Partition.Holder, services.Clock.GetUtcNow());
        foreach (SealedSlice slice in slices)
        {
            builder.AddSlice(new SliceInput
            {
                Partition = slice.Partition.Partition,
                TopicName = slice.Partition.Topic,
                Epoch = slice.Epoch,
                BaseOffset = slice.BaseOffset,
                EndOffset = slice.EndOffset,
                LogStartOffset = slice.LogStartOffset,
                Batches = slice.Batches,
                Producers = slice.Producers.Snapshot,
            });
        }
        SegmentObject segment = builder.Build();
        segment = segment with { Content = new TailContent(segment, slices) };
        return Parks ? segment with { Key = SegmentKeys.Parked(services.ClusterId, segment.Id) } : segment;
    }
}
