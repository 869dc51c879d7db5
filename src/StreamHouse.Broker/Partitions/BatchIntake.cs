using System.Collections.Concurrent;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Partitions;

/// <summary>
/// Prepares producers' batches for a log: checks them, and compresses them again if the topic sets another codec. This is the expensive part of an
/// append, so it happens before the partition's lock. Thread-safe.
/// </summary>
internal sealed class BatchIntake(BatchValidator validator, BufferPool buffers, int decompressedBytesMax, ITracer? tracer = null)
{
    private readonly ConcurrentBag<Workbench> _idle = [];

    /// <summary>Checks the records of topics that demand schemas, or null.</summary>
    public IPayloadCheck? Payloads { get; init; }

    /// <summary>Prepares an append.</summary>
    /// <param name="request">The producer's request. The header of its batch is corrected in place.</param>
    /// <param name="config">The topic's settings.</param>
    /// <param name="prepared">
    /// The request to append. Its batch is the same, or a converted copy. A copy has its own buffer, on which the caller owns one reference. If the
    /// batch names a schema that this server lacks, the caller must complete its <see cref="AppendRequest.Recheck"/>.
    /// </param>
    /// <param name="moved">The keys that splits move out of the partition, or null.</param>
    /// <param name="topic">The topic's name, from which its subjects get theirs.</param>
    /// <returns>The refusal, or null if the batch is acceptable.</returns>
    public AppendResult? Prepare(in AppendRequest request, TopicConfig config, out AppendRequest prepared, MovedKeys? moved = null, string topic = "")
    {
        prepared = request;
        BufferSlice batch = request.Batch;
        if (RefuseSize(batch.Length, config) is { } wrongSize)
        {
            return wrongSize;
        }
        Workbench bench = Rent();
        try
        {
            AppendResult? refusal = validator.Check(batch.Span, config, bench.Reader, out RecordReader records, out RecordBatchContent content);
            AppendResult? unfit = refusal is null && config.DemandsSchemas
                ? Payloads?.Check(topic, config, records, content.HasOneSchema, hasCaughtUp: false) : null;
            bool lacksSchema = unfit is { } missed && missed.Error.IsRetriable();
            refusal ??= lacksSchema ? null : unfit;
            prepared = request with
            {
                Recheck = lacksSchema ? new() : null,
                UncompressedBytes = RecordBatchLayout.Records + records.PayloadBytes,
                Trace = tracer?.StartAppend(request, content.HasHeaders ? records : default),
                KeysCheckedFor = moved?.Last ?? 0,
                KeyMovedAt = refusal is null && moved is not null ? moved.FindSplit(records) : 0,
            };
            if (refusal is not null || config.Compression is not { } codec || codec == new RecordBatchView(batch.Span).Codec)
            {
                return refusal;
            }
            ReadOnlySpan<byte> converted = bench.Compress(new RecordBatchView(batch.Span), records, codec, config.CompressionLevel);
            if (converted.Length > Math.Min(config.MaxMessageBytes, BufferPool.RentBytesMax))
            {
                return TooLarge(config, $"With the topic's compression.type={config["compression.type"]} the batch has {converted.Length} bytes");
            }
            SharedBuffer buffer = buffers.Rent(converted.Length);
            converted.CopyTo(buffer.Span);
            prepared = prepared with { Batch = new BufferSlice(buffer, 0, converted.Length) };
            return null;
        }
        finally
        {
            Return(bench);
        }
    }

    /// <summary>Learns the newest schemas, and checks a prepared batch again. Its buffer must stay retained meanwhile.</summary>
    /// <returns>The refusal, or null if the batch is acceptable.</returns>
    public async Task<AppendResult?> RecheckAsync(BufferSlice batch, TopicConfig config, string topic)
    {
        bool hasCaughtUp = await Payloads!.TryCatchUpAsync();
        Workbench bench = Rent();
        try
        {
            return Payloads.Check(topic, config, bench.Reader.Open(batch.Span), hasOneSchema: false, hasCaughtUp);
        }
        finally
        {
            Return(bench);
        }
    }

    /// <summary>Refuses a batch that is too large for its topic, or too short to be one. Null if its size is acceptable.</summary>
    public static AppendResult? RefuseSize(int bytes, TopicConfig config) =>
        bytes < RecordBatchLayout.Records ? AppendResult.Refused(BrokerErrorCode.CorruptBatch, RecordFormatException.Describe(RecordBatchError.Truncated))
        : bytes > Math.Min(config.MaxMessageBytes, BufferPool.RentBytesMax) ? TooLarge(config, $"The batch has {bytes} bytes")
        : null;

    private static AppendResult TooLarge(TopicConfig config, string what) => AppendResult.Refused(
        BrokerErrorCode.BatchTooLarge, config.MaxMessageBytes <= BufferPool.RentBytesMax
            ? $"{what}, but the topic's max.message.bytes is {config.MaxMessageBytes}. Send smaller batches or raise the setting."
            : $"{what}, but this server stores at most {BufferPool.RentBytesMax}. Send smaller batches.");

    private Workbench Rent() => _idle.TryTake(out Workbench? bench) ? bench : new Workbench(decompressedBytesMax);

    private void Return(Workbench bench)
    {
        bench.Clear();
        _idle.Add(bench);
    }

    /// <summary>The tools for one batch at a time. They keep their memory, because creating them is expensive.</summary>
    private sealed class Workbench(int decompressedBytesMax)
    {
        private const int KeptBytesMax = 4 * 1024 * 1024;

        private RecordBatchBuilder? _builder;

        public RecordBatchReader Reader { get; } = ServerReaders.UpTo(decompressedBytesMax);

        /// <summary>Copies the records into a batch with another codec. The result is valid until <see cref="Clear"/>.</summary>
        public ReadOnlySpan<byte> Compress(in RecordBatchView batch, RecordReader records, CompressionCodec codec, int level)
        {
            _builder ??= new RecordBatchBuilder();
            while (records.Read())
            {
                _builder.Add(records.Current);
            }
            return _builder.Build(new RecordBatchOptions
            {
                Codec = codec,
                CompressionLevel = level,
                CompressAlways = true,
                ProducerId = batch.ProducerId,
                ProducerEpoch = batch.ProducerEpoch,
                BaseSequence = batch.BaseSequence,
                IsTransactional = batch.IsTransactional,
            }).Span;
        }

        public void Clear()
        {
            Reader.Clear();
            if (_builder is { SizeBytes: > KeptBytesMax })
            {
                _builder.Dispose();
                _builder = null;
            }
            _builder?.Reset();
        }
    }
}
