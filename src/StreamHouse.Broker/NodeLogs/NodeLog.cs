using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.NodeLogs;

/// <summary>
/// The write-ahead log of the process, shared by all partitions. One writer takes all waiting batches, writes them as one frame, syncs once, and
/// completes them in order. Batches that arrive meanwhile form the next frame; no timer delays them. A failed write poisons the log for good.
/// </summary>
public sealed class NodeLog : IAsyncDisposable
{
    private readonly NodeLogOptions _options;
    private readonly LogSpace _space;
    private readonly LogFileStore _store;
    private readonly LogHousekeeper _housekeeper;
    private readonly LogWriter _writer;
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _disposed;

    private NodeLog(
        ILogDevice device, NodeLogOptions options, RecoveredLog recovered, TimeProvider clock, BrokerMetrics metrics, FailureLatch latch,
        ILogger logger)
    {
        _options = options;
        _store = recovered.Store;
        Id = recovered.Identity.NodeLogId;
        _space = new LogSpace(recovered.Files);
        _housekeeper = new LogHousekeeper(device, options, _space, _store, clock, metrics, logger);
        _writer = new LogWriter(device, options, _space, _store, recovered.LastIndexes, clock, metrics) { Latch = latch };
        _writer.RolledOver += _housekeeper.Wake;
        _writer.Failed += cause => Fail(cause, logger);
        _housekeeper.Failed += _writer.Poison;
        _housekeeper.SpaceChanged += () => SpaceChanged?.Invoke();
        _writer.SpaceChanged += () => SpaceChanged?.Invoke();
        _housekeeper.Wake();
    }

    internal FailureLatch Latch => _writer.Latch;

    /// <summary>
    /// After <see cref="NodeLogAdmission.Wait"/> or <see cref="NodeLogAdmission.NoSpace"/>, <see cref="Admit"/> may now return another result.
    /// Handlers must be short.
    /// </summary>
    public event Action? SpaceChanged;

    /// <summary>The log's id. All its files contain it.</summary>
    public Guid Id { get; }

    /// <summary>
    /// Completes with the cause if the log fails. The process must then exit, because unacknowledged batches may or may not be on disk.
    /// </summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Reserved size, in bytes, of the files with data or ready for data.</summary>
    public long BytesInUse => _space.Bytes;

    /// <summary>Number of files that <see cref="BytesInUse"/> counts.</summary>
    public int FilesInUse => _space.Files;

    /// <summary>Size of the largest batch that can be appended, in bytes.</summary>
    public int BatchBytesMax => _options.BatchBytesMax;

    /// <summary>Only tiering can free space, because the file limit is reached or the disk is full.</summary>
    public bool NeedsTiering => _space.Full || _space.IsAtLimit(_options.FilesMax);

    /// <summary>Number of batches that wait for the writer.</summary>
    public int QueuedBatches => _writer.Queued;

    /// <summary>How long the present write has taken so far. Zero between writes.</summary>
    public TimeSpan WriteDuration => _writer.WriteDuration;

    /// <summary>The space, in bytes, of the batches that are admitted but not yet in a frame.</summary>
    internal long PromisedBytes => _space.Promised;

    /// <inheritdoc cref="LogSpace.IsExhausted"/>
    internal bool IsExhausted => _space.IsExhausted;

    /// <summary>Number of groups that the log remembers.</summary>
    internal int Groups => _writer.Groups;

    /// <summary>Reads which log and cluster a folder's files belong to. Changes nothing. Returns null if there are no files.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/>: a file is missing, or its header is damaged or from another version or log.
    /// </exception>
    public static async Task<NodeLogIdentity?> ReadIdentityAsync(ILogDevice device, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(device);
        await using LogFileSet set = await LogFileSet.OpenAsync(device, ct);
        return set.Files.Count == 0 ? null : new NodeLogIdentity(set.Files[0].Header.NodeLogId, set.Files[0].Header.ClusterId);
    }

    /// <summary>Recovers the log in a folder, or starts a new one, and opens it for appends.</summary>
    /// <param name="device">The folder.</param>
    /// <param name="options">Limits.</param>
    /// <param name="recoveredBytesMax">Most bytes of recovered batches to hold in memory. If the log has more, this throws.</param>
    /// <param name="clusterId">The cluster id in the metadata. The files must contain the same id.</param>
    /// <param name="groups">All groups in the metadata, including those of deleted topics.</param>
    /// <param name="pool">Provides the buffers for recovered batches.</param>
    /// <param name="random">Source of ids.</param>
    /// <param name="clock">Used for the idle sync and for retries when the disk is full.</param>
    /// <param name="metrics">Counts syncs and reserved files.</param>
    /// <param name="logger">Logs the result of the recovery, and a full disk.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.DataDamaged"/>: the log is damaged or contradicts the metadata. No file was changed.
    /// </exception>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>: a limit is too low for the data of the last run.</exception>
    /// <exception cref="LogDeviceFullException">The disk has no space for the first file.</exception>
    public static async Task<NodeLogRecovery> OpenAsync(
        ILogDevice device,
        NodeLogOptions options,
        long recoveredBytesMax,
        Guid clusterId,
        IReadOnlyDictionary<long, KnownGroup> groups,
        BufferPool pool,
        IRandomSource random,
        TimeProvider clock,
        BrokerMetrics metrics,
        ILogger logger,
        CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(device);
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        RecoveredLog recovered = await new LogRecoverer(device, options, recoveredBytesMax, clusterId, groups, pool, random, logger).RunAsync(ct);
        HashSet<long> met = [.. recovered.LastIndexes.Keys];

        // Files go in their order, so the last one stands for all.
        recovered.Files[^1].Groups.UnionWith(met);
        foreach (long group in met.Where(group => groups[group].Deleted))
        {
            recovered.LastIndexes.Remove(group);
        }
        return new NodeLogRecovery(new NodeLog(device, options, recovered, clock, metrics, pool.Latch, logger), recovered.Groups, met);
    }

    /// <summary>
    /// Reserves space for a batch before it gets its offsets, so that its append cannot run out of space. Never blocks.
    /// </summary>
    /// <param name="batchBytes">Size of the batch, at most <see cref="NodeLogOptions.BatchBytesMax"/>.</param>
    /// <returns>
    /// After <see cref="NodeLogAdmission.Admitted"/> the caller must <see cref="Append"/> a batch of that size; otherwise it must not.
    /// </returns>
    public NodeLogAdmission Admit(int batchBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(batchBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(batchBytes, _options.BatchBytesMax);
        return _writer.IsClosed ? NodeLogAdmission.Closed : _space.Admit(batchBytes);
    }

    /// <summary>What <see cref="Admit"/> would answer now. Reserves nothing.</summary>
    internal NodeLogAdmission Probe(int batchBytes) =>
        _writer.IsClosed ? NodeLogAdmission.Closed : _space.Admit(batchBytes, promise: false);

    /// <summary>Frees the space of an admitted batch that will not be appended.</summary>
    internal void Cancel(int batchBytes) => _space.Cancel(batchBytes);

    /// <summary>Records the calls of <see cref="MarkTiered"/> soon, even if no batch follows. Recovery then notices old metadata.</summary>
    internal void WriteHints() => _writer.WriteHints();

    /// <inheritdoc cref="LogSpace.MayHold"/>
    internal bool MayHold(long group) => _space.MayHold(group);

    /// <summary>Has the present files deleted once their batches are tiered.</summary>
    internal void BeginErasure()
    {
        if (_space.BeginErasure())
        {
            _housekeeper.EraseSpares();
        }
    }

    /// <summary>Has the writer go on to the next file when it is idle, if its file must go. An erasure needs two such steps.</summary>
    internal void ContinueErasure()
    {
        if (_space.WritesToErased && !_space.Full)
        {
            _writer.WriteHints();
        }
    }

    /// <summary>Queues a batch for the writer. Never blocks. Batches are written and completed in the order of the calls.</summary>
    public void Append(NodeLogEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        _writer.Append(entry);
    }

    /// <summary>
    /// Tells the log that a group's offsets below <paramref name="endOffset"/> are committed to the manifest and synced. Files without other data
    /// are reused.
    /// </summary>
    /// <param name="endOffset"><see cref="long.MaxValue"/> if the topic is deleted. This covers waiting batches; no others may follow.</param>
    public void MarkTiered(long group, long endOffset)
    {
        if (_space.MarkTiered(group, endOffset))
        {
            _housekeeper.Wake();
        }
        _writer.Hint(group, endOffset);
        if (endOffset == long.MaxValue)
        {
            _writer.End(group);

            // An idle log would keep this hint in memory for ever.
            _writer.WriteHints();
        }
    }

    /// <summary>Writes the waiting batches, proves their sync with an empty frame, and closes the files.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_disposed)
        {
            return;
        }
        _disposed = true;
        await _writer.DisposeAsync();
        await _housekeeper.DisposeAsync();
        await _store.CloseAsync();
        foreach (LogFileInUse file in _space.All())
        {
            await file.File.DisposeAsync();
        }
    }

    private void Fail(Exception cause, ILogger logger)
    {
        if (_failed.TrySetResult(cause))
        {
            Log.Poisoned(logger, cause);
            SpaceChanged?.Invoke();
        }
    }
}
