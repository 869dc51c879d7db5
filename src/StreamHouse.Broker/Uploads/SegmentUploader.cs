using StreamHouse.Broker.Async;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Uploads;

/// <summary>
/// Uploads the tails of all led partitions of one durability. Each object has one slice per partition. Several uploads may be in flight. Those that
/// share a partition commit in the order in which they began; others do not wait for each other. Nothing is dropped: each upload retries until it is
/// committed or fenced.
/// </summary>
internal sealed class SegmentUploader : IBypassUploads, IAsyncDisposable
{
    private readonly UploadOptions _options;
    private readonly UploadServices _services;
    private readonly UploadQueue<PartitionWriter> _queue;
    private readonly ProducerLoads _loads;
    private readonly AsyncSignal _wake;
    private readonly RunningTasks _running = new();
    private readonly SliceUpload _upload;
    private readonly ReferenceCommits _references;
    private readonly Action<Exception> _onFault;
    private readonly CancellationTokenSource _stopped = new();
    private Task _loop = Task.CompletedTask;
    private int _inFlight;
    private long _bytesInFlight;
    private bool _draining;

    /// <param name="options">Decides when to upload.</param>
    /// <param name="services">Dependencies of all uploads.</param>
    /// <param name="onFault">Called with an unexpected error. Uploads have stopped then, and the process should end.</param>
    public SegmentUploader(UploadOptions options, UploadServices services, Action<Exception> onFault)
    {
        _onFault = onFault;
        _options = options;
        _services = services;
        PutTimes times = new(options.StallTimeMin);
        _upload = new SliceUpload(options, times, services, _running);
        CancellationToken stopped = _stopped.Token;
        _references = new ReferenceCommits(slices => RunOrFailAsync(() => _upload.CommitReferencedAsync(slices, stopped)), _running, services.Clock);
        _queue = new UploadQueue<PartitionWriter>(options, times, services.Clock);
        _wake = new AsyncSignal(services.Clock);
        _loads = new ProducerLoads(OnLoaded, _wake.Set, RunOrFailAsync, options.RetryDelayMax, services.Clock, services.Logger);
    }

    /// <summary>Number of uploads that have begun but are not committed.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>
    /// The bytes in flight, and those that wait for a free upload, as a share of the upload capacity. Bytes that only wait for a larger
    /// object do not count.
    /// </summary>
    public double Load => (Interlocked.Read(ref _bytesInFlight) + (InFlight >= _options.InFlightMax ? _queue.Bytes : 0))
        / ((double)_options.InFlightMax * _options.FlushBytes);

    /// <summary>Starts the loop.</summary>
    public void Start() => _loop = RunOrFailAsync(RunAsync);

    /// <summary>Notes that a partition has bytes to upload.</summary>
    public void NoteReady(PartitionWriter partition, int bytes)
    {
        if (_queue.Add(partition, bytes))
        {
            _wake.Set();
        }
    }

    /// <summary>Counts the PUTs of a merge towards <see cref="UploadOptions.PerSecondMax"/>.</summary>
    public void NoteExtraPuts(int count) => _queue.NoteExtraPuts(count);

    /// <summary>Commits a slice that an API server has stored, after the slice before it.</summary>
    public void Commit(SealedSlice slice) => _references.Add(slice);

    /// <summary>Uploads all data as soon as another upload may begin.</summary>
    public void Flush()
    {
        _queue.Flush();
        _wake.Set();
    }

    /// <inheritdoc/>
    public void FlushFrom(int bytes)
    {
        if (_queue.FlushFrom(bytes))
        {
            _wake.Set();
        }
    }

    /// <summary>
    /// Uploads the current data of some partitions immediately, without data of other partitions. Completes when all of it is committed. Does not wait for
    /// closed partitions.
    /// </summary>
    public async Task FlushAsync(IReadOnlyCollection<PartitionWriter> partitions, CancellationToken ct)
    {
        Task[] uploads = [.. partitions.Select(p => p.WaitForUploadAsync(ct))];
        Hurry(partitions);
        foreach (Task upload in uploads)
        {
            await upload;
        }
    }

    /// <summary>Starts the same uploads, without waiting for them.</summary>
    public void Hurry(IReadOnlyCollection<PartitionWriter> partitions)
    {
        _queue.Hurry(partitions);
        _wake.Set();
    }

    /// <summary>Stops the loop immediately, or (<paramref name="drain"/>) once all is committed or <paramref name="ct"/> is cancelled.</summary>
    public async Task StopAsync(bool drain, CancellationToken ct)
    {
        _draining = true;
        if (drain)
        {
            Flush();
            await using CancellationTokenRegistration _ = ct.UnsafeRegister(static s => ((CancellationTokenSource)s!).Cancel(), _stopped);
            await _loop;
            await _running.WaitAsync();
        }
        _stopped.Cancel();
        _wake.Set();
        await _loop;
        await _running.WaitAsync();
        _stopped.Dispose();
    }

    /// <summary>Stops the loop immediately.</summary>
    public async ValueTask DisposeAsync() => await StopAsync(drain: false, CancellationToken.None);

    private Task RunOrFailAsync(Func<Task> work) => _services.Loops.RunOrFailAsync(BackgroundLoop.Uploads, work, Fail);

    private void Fail(Exception e)
    {
        _onFault(e);

        // After a stop the source is cancelled and disposed.
        if (!_stopped.IsCancellationRequested)
        {
            _stopped.Cancel();
        }
    }

    private async Task RunAsync()
    {
        while (!_stopped.IsCancellationRequested && !(_draining && _queue.IsEmpty && _loads.Count == 0))
        {
            TimeSpan wait = _queue.UntilDue(InFlight);
            if (wait != TimeSpan.Zero)
            {
                await _wake.WaitAsync(wait);
                continue;
            }
            TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            List<SealedSlice> slices = Seal(_queue.Take(), ended.Task);
            if (slices is [{ Partition.Durability.IsReplicated: true }, ..])
            {
                _queue.Vary(_services.Random);
            }
            if (slices.Count > 0)
            {
                Interlocked.Increment(ref _inFlight);
                _running.Add(UploadAsync(slices, ended));
            }
        }
    }

    private List<SealedSlice> Seal(DueData<PartitionWriter> due, Task ended)
    {
        List<SealedSlice> slices = new(due.Partitions.Count);
        List<PartitionWriter> left = [];
        List<PartitionWriter> unloaded = [];
        long bytesMax = 2L * _options.FlushBytes;
        long bytes = 0;
        foreach (PartitionWriter partition in due.Partitions)
        {
            if (!partition.CanSeal)
            {
                unloaded.Add(partition);
                continue;
            }
            bool hasMore = bytes >= bytesMax;
            if (!hasMore && partition.Seal(bytesMax - bytes, ended, out hasMore) is { } slice)
            {
                slices.Add(slice);
                bytes += slice.Bytes;
            }
            if (hasMore)
            {
                left.Add(partition);
            }
        }
        if (left.Count > 0)
        {
            _queue.PutBack(due, left, bytes);
        }
        _loads.Start(unloaded, _stopped.Token);

        // In this order, a merge finds neighbouring partitions in one range of the object.
        slices.Sort(static (a, b) => TopicPartition.KeyOrder.Compare(a.Partition.Partition, b.Partition.Partition));
        return slices;
    }

    private void OnLoaded(IReadOnlyList<PartitionWriter> partitions)
    {
        foreach (PartitionWriter partition in partitions)
        {
            NoteReady(partition, 0);
        }
        Flush();
    }

    private async Task UploadAsync(List<SealedSlice> slices, TaskCompletionSource ended)
    {
        long bytes = slices.Sum(static s => s.Bytes);
        Interlocked.Add(ref _bytesInFlight, bytes);
        foreach (Task upload in UploadShares.Divide(slices, bytes, _services.Objects.IsLocal)
            .ConvertAll(some => RunOrFailAsync(() => _upload.RunAsync(some, _stopped.Token))))
        {
            await upload;
        }
        Interlocked.Add(ref _bytesInFlight, -bytes);

        // Not earlier: after an unexpected error, the next upload of these partitions must see that the uploader has stopped.
        ended.SetResult();
        foreach (SealedSlice slice in slices)
        {
            slice.Release();
        }
        _queue.NoteEnd();
        Interlocked.Decrement(ref _inFlight);
        _wake.Set();
    }
}
