using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Lifecycle;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Compaction;
using StreamHouse.Tests.Metrics;
using StreamHouse.Tests.NodeLogs;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;
using StreamHouse.Threads;

namespace StreamHouse.Tests.Engine;

/// <summary>
/// Runs the real engine on a real log folder, real SQL metadata and objects in memory. Tests can delay or fail the calls between them. Each start
/// looks like a new process to the engine. <see cref="CrashAsync"/> abandons the old one and cuts it off from its stores.
/// Within <see cref="OneThread.Simulate"/>, the rig uses that clock, and its log is in memory.
/// </summary>
internal sealed class EngineRig : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("engine").FullName;
    private readonly BrokerMetrics _metrics = new();
    private readonly TimeProvider _clock;
    private readonly ILoggerFactory _loggers;
    private readonly List<FolderLogDevice> _abandoned = [];
    private readonly SteppedLogDevice? _memoryDevice = OneThread.Clock is null ? null : new() { RunsAtOnce = true };
    private FolderLogDevice? _folderDevice;
    private SqlMetadataStore? _sql;

    private EngineRig(BrokerOptions options, TimeProvider clock, ILoggerFactory loggers)
    {
        _loggers = loggers;
        NextOptions = options;
        _clock = clock;
        Stored.Clock = clock;
    }

    /// <summary>The options for the next start.</summary>
    public BrokerOptions NextOptions { get; set; }

    /// <summary>The tracer for the next start.</summary>
    public ITracer? NextTracer { get; set; }

    /// <summary>The check of schemas for the next start.</summary>
    public IPayloadCheck? NextPayloads { get; set; }

    /// <summary>What exports the metadata after the next start. Without it there are no checkpoints.</summary>
    public ITableExports? NextExports { get; set; }

    /// <summary>The links for the next start.</summary>
    public Dictionary<string, IRemoteLog> NextLinks { get; set; } = [];

    public LocalBroker Broker { get; private set; } = null!;

    /// <summary>Wraps the broker for a front end. It does not follow a restart.</summary>
    public FaultyBroker Faults => field ??= new(Broker);

    public BrokerMetrics Metrics => _metrics;

    public GatedLogDevice Log { get; private set; } = null!;

    public FaultyObjectStore Objects { get; private set; } = null!;

    /// <summary>The objects, which outlive a restart.</summary>
    public HookedObjectStore Stored { get; } = new();

    public FaultyMetadata Metadata { get; private set; } = null!;

    public MemoryScratch Scratch { get; } = new();

    /// <summary>The metadata store without injected faults.</summary>
    public IMetadataStore Store => _sql!;

    public static BrokerOptions Options { get; } = new()
    {
        // The records of Batch are old, so retention would delete them in a test that a busy machine has delayed.
        Lifecycle = new LifecycleOptions { RetentionInterval = TimeSpan.FromDays(1) },

        // No frame is larger than its file, so a larger buffer would only slow down each start.
        NodeLog = new NodeLogOptions { FileBytes = 1 << 20, FrameBytesMax = 1 << 20 },

        // Longer than any wait of a test, so that the timer cannot stand in for an upload that something else has to begin.
        LocalUploads = UploadOptions.ForLocal with { FlushInterval = TimeSpan.FromMinutes(30), RetryDelayMax = TimeSpan.FromMilliseconds(20) },

        // A slow PUT is not sent again, because tests count objects. The simulation tests second copies.
        ObjectUploads = UploadOptions.ForObject with { RetryDelayMax = TimeSpan.FromMilliseconds(20), StallTimeMin = TimeSpan.Zero },
    };

    public static async Task<EngineRig> StartAsync(BrokerOptions? options = null, TimeProvider? clock = null, ILoggerFactory? loggers = null)
    {
        clock ??= OneThread.Clock;
        EngineRig rig = new(options ?? Options, clock ?? PacedClock.Instance, loggers ?? NullLoggerFactory.Instance);
        rig._sql = await SqlMetadataStore.OpenInMemoryAsync(rig._clock, CancellationToken.None);
        rig.Metadata = FaultyMetadata.Over(rig._sql);
        await rig.OpenAsync();
        return rig;
    }

    public Task RestartAsync() => RestartAsync(static () => Task.CompletedTask);

    /// <summary>Stops the server cleanly, changes its stores, and starts it again.</summary>
    public async Task RestartAsync(Func<Task> whileStopped)
    {
        await Broker.StopAsync(CancellationToken.None);
        _folderDevice?.Dispose();
        await whileStopped();
        await OpenAsync();
    }

    public async Task CrashAsync()
    {
        Objects.CutOff();
        await Log.CutOffAsync();
        _abandoned.Add(_folderDevice!);
        await OpenAsync();
    }

    public Task<TopicDescription> CreateTopicAsync(
        string name = "t", int partitions = 1, Durability durability = Durability.Local, params (string, string)[] config) =>
        OffSharedThreadAsync(Broker.TopicAdmin.CreateAsync(
            name, partitions, durability, TopicConfig.Parse(config.Select(c => KeyValuePair.Create(c.Item1, c.Item2))),
            CancellationToken.None));

    public async Task<TopicDescription> CreateTopicWithRecordAsync(string value)
    {
        TopicDescription topic = await CreateTopicAsync();
        await AppendAsync(topic, value);
        return topic;
    }

    public Task<AppendResult> Append(TopicDescription topic, byte[] batch, int partition = 0, Acks acks = Acks.All)
    {
        return Broker.AppendBatch(new TopicPartition(topic.Id, partition), batch, acks);
    }

    /// <summary>Appends a batch of values and returns its base offset.</summary>
    public async Task<long> AppendAsync(TopicDescription topic, params string[] values)
    {
        Task<AppendResult> answer = Append(topic, Batch(values));
        AppendResult result = await OffSharedThreadAsync(OneThread.Clock is null ? answer.WaitAsync(Eventually.Limit) : answer);
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        return result.BaseOffset;
    }

    /// <summary>A batch of values, plain or of an idempotent producer.</summary>
    public static byte[] Batch(string[] values, long producer = -1, int sequence = -1, short epoch = 0, long timestamp = 1_000) => TestBatch.Of(
        values.Select((value, i) => new TestRecord(TestBatch.Utf8(value), TimestampMs: timestamp + i)),
        new() { ProducerId = producer, ProducerEpoch = producer < 0 ? (short)-1 : epoch, BaseSequence = sequence });

    public Task<FetchResult> FetchAsync(
        TopicDescription topic, long offset, int partition = 0, TimeSpan wait = default, int bytesMin = 1, int bytesMax = 1 << 20,
        CancellationToken ct = default) =>
        Broker.Partitions.FetchAsync(
            new FetchRequest([new FetchPartition(new TopicPartition(topic.Id, partition), offset, bytesMax)],
            bytesMin, bytesMax, wait), ct).AsTask();

    /// <summary>Reads everything visible from an offset on, as "offset:value".</summary>
    public Task<List<string>> ReadAllAsync(TopicDescription topic, long offset = 0, int partition = 0) =>
        ReadAllAsync(Broker, new TopicPartition(topic.Id, partition), offset);

    /// <summary>Reads everything that a broker shows from an offset on, as "offset:value".</summary>
    public static async Task<List<string>> ReadAllAsync(IBroker broker, TopicPartition partition, long offset = 0)
    {
        List<string> all = [];
        while (true)
        {
            FetchRequest request = new([new FetchPartition(partition, offset, 1 << 20)], 1, 1 << 20, TimeSpan.Zero);
            using FetchResult result = await broker.Partitions.FetchAsync(request, CancellationToken.None);
            PartitionFetch fetch = result.Partitions[0];
            fetch.Error.ShouldBe(BrokerErrorCode.None, fetch.Message);
            if (fetch.Bytes == 0)
            {
                return all;
            }
            offset = Decode(fetch, offset, all);
        }
    }

    /// <summary>The current value of a gauge. Call it before the first restart only: afterwards two processes report it.</summary>
    public long Read(string gauge) => Gauges.Read(_metrics, gauge);

    /// <summary>Keys of all stored segments.</summary>
    public IReadOnlyList<string> Segments() => [.. Stored.Keys.Where(k => k.EndsWith(".seg", StringComparison.Ordinal))];

    public PartitionStatus Status(TopicDescription topic, int partition = 0) => Broker.Partitions.Describe(topic.Id)[partition];

    /// <summary>Uploads the tail, and waits until no upload is in flight. An upload evicts its batches only after its commit is visible.</summary>
    public async Task TierAsync(TopicDescription topic, int partition = 0)
    {
        long end = Status(topic, partition).HighWatermark;
        Broker.Uploads.Flush();
        await (OneThread.Clock is null ? Eventually.TrueAsync(IsTiered) : OneThread.UntilAsync(IsTiered));

        bool IsTiered() => Status(topic, partition).TieredEndOffset >= end && Broker.Uploads.InFlight == 0;
    }

    public async ValueTask DisposeAsync()
    {
        Log.Open();
        Objects.Failing = null;
        Objects.Open();
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(10), PacedClock.Instance);
        await Broker.StopAsync(limit.Token);
        _folderDevice?.Dispose();
        _abandoned.Clear();
        await _sql!.DisposeAsync();
        _metrics.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    // A call can end on the thread of the node log. A test that went on there would hold up the log, and its next call would begin later than usual.
    private static async Task<T> OffSharedThreadAsync<T>(Task<T> call)
    {
        T result = await call;
        await CurrentWork.MayBeLongAsync();
        return result;
    }

    private async Task OpenAsync()
    {
        _folderDevice = _memoryDevice is null ? new FolderLogDevice(Path.Combine(_folder, "wal")) : null;
        Log = new GatedLogDevice((ILogDevice?)_memoryDevice ?? _folderDevice!);
        Objects = new FaultyObjectStore(Stored);
        Broker = await LocalBroker.StartAsync(
            new BrokerPorts((IMetadataStore)(object)Metadata, Objects, Log, _clock, new SystemRandomSource(), _metrics, _loggers)
            {
                Exports = NextExports, Tracer = NextTracer, Links = NextLinks, Payloads = NextPayloads, Scratch = Scratch,
            },
            NextOptions, CancellationToken.None);
    }

    /// <summary>Adds the fetched records as "offset:value" and returns the next offset.</summary>
    public static long Decode(PartitionFetch fetch, long from, List<string> all)
    {
        byte[] bytes = new byte[fetch.Bytes];
        int at = 0;
        foreach (BufferSlice slice in fetch.Slices)
        {
            slice.Span.CopyTo(bytes.AsSpan(at));
            at += slice.Length;
        }
        using RecordBatchReader reader = new();
        for (int position = 0; position < bytes.Length;)
        {
            int size = (int)new RecordBatchView(bytes.AsSpan(position)).SizeBytes;
            foreach (StreamHouse.Records.Record record in reader.Open(bytes.AsSpan(position, size)))
            {
                if (record.Offset >= from)
                {
                    record.Offset.ShouldBe(from);
                    all.Add($"{record.Offset}:{Encoding.UTF8.GetString(record.Value.Span)}");
                    from++;
                }
            }
            position += size;
        }
        return from;
    }
}
