using System.Diagnostics;
using StreamHouse.Client;

namespace StreamHouse.Cli.Bench;

/// <summary>The options of <c>bench produce</c>.</summary>
internal sealed record ProduceBenchRequest
{
    public required string Topic { get; init; }

    public required long Records { get; init; }

    public required int ValueBytes { get; init; }

    /// <summary>Records per second. 0 means as fast as possible.</summary>
    public required long Rate { get; init; }

    public required int[] Partitions { get; init; }

    /// <summary>True sends each record only after the previous one is acknowledged.</summary>
    public required bool OneAtATime { get; init; }

    /// <summary>True measures the latency of every record at full speed too.</summary>
    public required bool MeasuresLatency { get; init; }

    /// <summary>Number of records at the start whose latency does not count.</summary>
    public required long WarmUpRecords { get; init; }

    public required ProducerOptions Producer { get; init; }
}

/// <summary>Sends records and measures how long their acknowledgements take.</summary>
internal sealed class ProduceBench(ProduceBenchRequest request, BenchMeter meter)
{
    // At full speed, measuring every record would lower the throughput.
    private const int SampleStride = 256;

    private readonly SendTimes[] _times =
        [.. request.Partitions.Select(_ => new SendTimes(request.Rate > 0 || request.MeasuresLatency ? 1 : SampleStride))];

    private readonly Dictionary<int, int> _indexes = request.Partitions.Select((p, i) => (p, i)).ToDictionary(p => p.p, p => p.i);

    // Varied, so that compression has work to do. Text, so that a person can read it.
    private readonly byte[] _values = [.. Enumerable.Range(0, request.ValueBytes + 4096).Select(i => (byte)('a' + (((i * 2654435761L) >> 13) % 26)))];

    private StreamHouseException? _error;
    private long _delivered;

    /// <summary>Sends records until all are sent, one fails, or a signal arrives. Then waits for the records in flight.</summary>
    public async Task RunAsync(StreamHouseClient client, CancellationToken ct)
    {
        await using Producer producer = client.CreateProducer(request.Producer with { OnDelivery = request.OneAtATime ? null : OnDelivery });
        try
        {
            if (request.OneAtATime)
            {
                await SendOneByOneAsync(producer, ct);
            }
            else
            {
                // Its pauses would block a thread of the pool, which the producer needs for its responses.
                await Task.Factory.StartNew(() => SendAll(producer, ct), ct, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The result covers the records sent so far.
        }
        await producer.FlushAsync(CancellationToken.None);
    }

    private void SendAll(Producer producer, CancellationToken ct)
    {
        SendPace pace = new(request.Rate);

        // Fill a batch for one partition, then for the next, as the producer does with records without keys.
        int run = request.Rate == 0 ? request.Producer.BatchRecordsMax : 1;
        int at = 0;
        int left = run;
        long clockAt = 0;
        DateTimeOffset timestamp = default;
        for (long i = 0; i < request.Records && Volatile.Read(ref _error) is null; i++)
        {
            long sendAt = pace.TimeOf(i);
            SendPace.WaitUntil(sendAt, ct);
            if (sendAt - clockAt > Stopwatch.Frequency / 1000)
            {
                clockAt = sendAt;
                timestamp = DateTimeOffset.UtcNow;
                ct.ThrowIfCancellationRequested();
            }
            if (left-- == 0)
            {
                at = at + 1 == _times.Length ? 0 : at + 1;
                left = run - 1;
            }
            _times[at].Add(sendAt);
            ValueTask taken = producer.EnqueueAsync(
                request.Topic, default, ValueOf(i), timestamp: timestamp, partition: request.Partitions[at], ct: ct);
            if (!taken.IsCompletedSuccessfully)
            {
                taken.AsTask().GetAwaiter().GetResult();
            }
        }
    }

    private async Task SendOneByOneAsync(Producer producer, CancellationToken ct)
    {
        SendPace pace = new(request.Rate);
        for (long i = 0; i < request.Records; i++)
        {
            ct.ThrowIfCancellationRequested();
            long sendAt = pace.TimeOf(i);
            SendPace.WaitUntil(sendAt, ct);
            await producer.SendAsync(
                request.Topic, default, ValueOf(i), partition: request.Partitions[(int)(i % request.Partitions.Length)], ct: CancellationToken.None);
            if (i < request.WarmUpRecords)
            {
                meter.Add(1, request.ValueBytes);
            }
            else
            {
                meter.Complete(sendAt, request.ValueBytes);
            }
        }
    }

    private ReadOnlySpan<byte> ValueOf(long index) => _values.AsSpan((int)(index & 4095), request.ValueBytes);

    private void OnDelivery(BatchDelivery batch)
    {
        SendTimes times = _times[_indexes[batch.Partition]];
        if (batch.Error is { } error)
        {
            times.Drop(batch.RecordCount);
            meter.Fail(batch.RecordCount);
            Interlocked.CompareExchange(ref _error, error, null);
        }
        else if (Interlocked.Add(ref _delivered, batch.RecordCount) <= request.WarmUpRecords)
        {
            times.Drop(batch.RecordCount);
            meter.Add(batch.RecordCount, (long)batch.RecordCount * request.ValueBytes);
        }
        else
        {
            meter.Complete(times, batch.RecordCount, (long)batch.RecordCount * request.ValueBytes);
        }
    }
}
