using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client.Retries;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Handlers;

/// <summary>Runs one handler as a member of its group. It feeds the lanes, and releases a partition only after its records have settled.</summary>
internal sealed class HandlerService<T> : BackgroundService, IRebalanceListener, IHealthCheck
{
    private static readonly TimeSpan CancelTimeMax = TimeSpan.FromSeconds(5), SettleInterval = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentDictionary<int, PartitionProgress> _partitions = new();
    private readonly string _topic, _group;
    private readonly HandlerOptions _options;
    private readonly ILogger _log;
    private readonly Consumer _consumer;
    private readonly DeadLetters _deadLetters;
    private readonly RecordAttempts<T> _attempts;
    private volatile string? _readFailure;

    public HandlerService(IServiceProvider services, StreamHouseClient client, string topic, string group, Type handler, HandlerOptions options)
    {
        (_topic, _group, _options) = (topic, group, options);
        _log = services.GetService<ILoggerFactory>()?.CreateLogger("StreamHouse.Client.Handlers") ?? NullLogger.Instance;
        ConsumerOptions given = options.Consumer ?? client.ConsumerDefaults;
        _consumer = client.CreateConsumer(given with
        {
            Group = group,
            Membership = given.Membership with
            {
                AutoCommit = true,
                AutoCommitInterval = options.CommitInterval,
                // Handlers of one group are members of their own. With the client's one id they would fence each other.
                InstanceId = given.Membership.InstanceId is { } id && options.Consumer is null ? $"{id}-{topic}" : given.Membership.InstanceId,
            },
        });
        _deadLetters = new DeadLetters(client, topic, group, options.DeadLetterTopic);
        _attempts = new(group, handler, options, _consumer.Serializer.ReaderOf<T>(), services.GetRequiredService<IServiceScopeFactory>(), _deadLetters, _log);
    }

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        _readFailure = null;
        return default;
    }

    public ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        ReleaseAsync(partitions.Select(p => p.Partition), _options.StopTimeout);

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        ReleaseAsync(partitions.Select(p => p.Partition), TimeSpan.Zero);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        string.Join(' ', _partitions.Values.Select(p => p.Failure ?? p.ReadFailure).Append(_readFailure).OfType<string>()) is { Length: > 0 } failures
            ? HealthCheckResult.Degraded(failures) : HealthCheckResult.Healthy());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Lanes lanes = new(_options.Parallelism, _attempts.HandleAsync);
        try
        {
            _consumer.WaitForRoom = lanes.WaitForRoomAsync;
            _consumer.Subscribe([_topic], this);
            for (Backoff backoff = new(new RetryOptions(), Random.Shared); ; await Task.Delay(backoff.Next(), stoppingToken))
            {
                await ReadUntilFailureAsync(lanes, stoppingToken);
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The host stops.
        }
        finally
        {
            // The heartbeats go on while the records settle. Disposing of the consumer commits them.
            await ReleaseAsync(_partitions.Keys, _options.StopTimeout);
            lanes.Complete();
            await _consumer.DisposeAsync();
            await _deadLetters.DisposeAsync().AsTask().WaitAsync(CancelTimeMax, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task SettleAsync(List<PartitionProgress> partitions, TimeSpan timeout)
    {
        for (long began = Stopwatch.GetTimestamp(); !partitions.TrueForAll(p => p.IsSettled) && Stopwatch.GetElapsedTime(began) < timeout;)
        {
            await Task.Delay(SettleInterval);
        }
    }

    private async Task ReadUntilFailureAsync(Lanes lanes, CancellationToken ct)
    {
        try
        {
            await foreach (ConsumedBatch batch in _consumer.ReadBatchesAsync(ct))
            {
                _readFailure = null;
                Dispatch(batch, lanes);
            }
        }
        catch (StreamHouseException e)
        {
            if (e.Partition is { } partition && _consumer.Assignment.Contains(new(_topic, partition)))
            {
                ProgressOf(partition).ReadFailure = $"{_topic}/{partition} cannot be read: {e.Message}";
            }
            _readFailure = ForeignText.Printable(e.Message);
            Log.CannotRead(_log, _group, _topic, ForeignText.Printable(e.Message));
        }
    }

    private PartitionProgress ProgressOf(int partition) => _partitions.GetOrAdd(partition, static (number, topic) => new(new(topic, number)), _topic);

    // The consumer calls no listener meanwhile, and counts the batch as done only afterwards.
    private void Dispatch(ConsumedBatch batch, Lanes lanes)
    {
        PartitionProgress progress = ProgressOf(batch.Partition);
        batch.Cursor!.FirstUnfinished ??= progress.FirstUnfinished;
        progress.ReadFailure = null;
        try
        {
            if (progress.Failure is not null)
            {
                _consumer.Pause(_topic, [batch.Partition]);
            }
            else if (lanes.Dispatch(batch, progress) is { } rest)
            {
                _consumer.Seek(_topic, batch.Partition, ConsumerStart.At(rest));
            }
        }
        catch (StreamHouseException e)
        {
            _attempts.Stop(progress, batch.FirstOffset, e);
        }
    }

    private async ValueTask ReleaseAsync(IEnumerable<int> partitions, TimeSpan patience)
    {
        List<PartitionProgress> leaving = [.. partitions.Select(p => _partitions.GetValueOrDefault(p)).OfType<PartitionProgress>()];
        leaving.ForEach(p => p.Leave());
        await SettleAsync(leaving, patience);
        leaving.ForEach(p => p.Cancel());
        await SettleAsync(leaving, CancelTimeMax);
        foreach (PartitionProgress left in leaving)
        {
            if (_partitions.TryRemove(left.Partition.Partition, out _) && !left.IsSettled)
            {
                Log.StillRunning(_log, _group, left.Partition);
            }
        }
    }
}
