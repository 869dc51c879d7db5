using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using StreamHouse.Client.Async;
using StreamHouse.Client.Retries;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Handlers;

/// <summary>Reads a topic or its redriven letters as a group member. It releases a partition only after its records have settled.</summary>
internal sealed class HandlerMember : IRebalanceListener
{
    private static readonly TimeSpan CancelTimeMax = TimeSpan.FromSeconds(5), SettleInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RedriveInterval = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<int, PartitionProgress> _partitions = new();
    private readonly string _topic, _group;
    private readonly HandlerOptions _options;
    private readonly Pipeline _pipeline;
    private readonly RecordRunners _runners;
    private readonly StreamHouseClient _client;
    private readonly ConsumerOptions _reading;
    private volatile string? _readFailure;
    private Guid _sourceId;

    public HandlerMember(Pipeline pipeline, RecordRunners runners, string topic)
    {
        (_pipeline, _runners, _client, _topic) = (pipeline, runners, pipeline.Client, topic);
        (_group, _options) = (pipeline.Handlers.Group, pipeline.Handlers.Shared);
        ConsumerOptions given = _options.Consumer ?? _client.ConsumerDefaults;
        bool isShared = _options.Consumer is null || ReadsRedriven;
        _reading = given with
        {
            Group = _group,
            OffsetReset = ReadsRedriven ? OffsetReset.Earliest : given.OffsetReset,
            Membership = given.Membership with
            {
                AutoCommit = true,
                AutoCommitInterval = _options.CommitInterval,
                // Handlers of one group are members of their own. With one id they would fence each other.
                InstanceId = given.Membership.InstanceId is { } id && isShared ? $"{id}-{topic}" : given.Membership.InstanceId,
            },
        };
        _reading.Validate();
    }

    public IEnumerable<string?> Failures => _partitions.Values.Select(p => p.Failure ?? p.ReadFailure).Append(_readFailure);

    private bool ReadsRedriven => _topic != _pipeline.Handlers.Topic;

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        _readFailure = null;
        return default;
    }

    public ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        ReleaseAsync(partitions.Select(p => p.Partition), _options.StopTimeout);

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct) =>
        ReleaseAsync(partitions.Select(p => p.Partition), TimeSpan.Zero);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            for (Backoff backoff = new(_reading.Retry, Random.Shared); ; await Task.Delay(backoff.Next(), stopping).OffContext())
            {
                try
                {
                    // The first redrive creates the topic.
                    while (ReadsRedriven && !await DeadLetters.ExistsAsync(_client, _topic, stopping).OffContext())
                    {
                        _readFailure = null;
                        await Task.Delay(RedriveInterval, _client.Time, stopping).OffContext();
                    }
                    _sourceId = await IdOfAsync(_pipeline.Handlers.Topic).OffContext();
                    await ReadTopicAsync(ReadsRedriven ? await IdOfAsync(_topic).OffContext() : _sourceId, stopping).OffContext();
                }
                catch (StreamHouseException e)
                {
                    Report(e);
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The host stops.
        }

        async Task<Guid> IdOfAsync(string topic) => (await _client.Admin.GetTopicAsync(topic, stopping).OffContext()).Topic.Id;
    }

    private static async Task SettleAsync(List<PartitionProgress> partitions, TimeSpan timeout)
    {
        for (long began = Stopwatch.GetTimestamp(); !partitions.TrueForAll(p => p.IsSettled) && Stopwatch.GetElapsedTime(began) < timeout;)
        {
            await Task.Delay(SettleInterval).OffContext();
        }
    }

    // Ends with an error when the topic is deleted. A later topic of its name gets a new member.
    private async Task ReadTopicAsync(Guid id, CancellationToken ct)
    {
        Consumer consumer = _client.CreateConsumer(_reading with { TopicId = ByteString.CopyFrom(id.ToByteArray(bigEndian: true)) });
        await using ConfiguredAsyncDisposable closing = ((IAsyncDisposable)consumer).OffContext();
        (consumer.WaitForRoom, _readFailure) = (_runners.WaitForRoomAsync, null);
        consumer.Subscribe([_topic], this);
        try
        {
            for (Backoff backoff = new(_reading.Retry, Random.Shared); ; await Task.Delay(backoff.Next(), ct).OffContext())
            {
                await ReadUntilFailureAsync(consumer, ct).OffContext();
            }
        }
        finally
        {
            // The heartbeats go on while the records settle. Disposing of the consumer commits them.
            await ReleaseAsync(_partitions.Keys, _options.StopTimeout).OffContext();
        }
    }

    private async Task ReadUntilFailureAsync(Consumer consumer, CancellationToken ct)
    {
        try
        {
            await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(ct).OffContext())
            {
                _readFailure = null;
                Dispatch(consumer, batch);
            }
        }
        catch (StreamHouseException e) when (
            e.Code is not (StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.UnknownPartition or StreamHouseErrorCode.TopicNotAuthorized))
        {
            if (e.Partition is { } partition && consumer.Assignment.Contains(new(_topic, partition)))
            {
                ProgressOf(partition).ReadFailure = $"{_topic}/{partition} cannot be read ({e.Code}). Mend the cause, and restart the program.";
            }
            Report(e);
        }
    }

    private void Report(StreamHouseException error)
    {
        string cause = ForeignText.Printable(error.Message);
        if (cause != _readFailure)
        {
            Log.CannotRead(_pipeline.Logger, _group, _topic, cause);
        }
        _readFailure = cause;
    }

    private PartitionProgress ProgressOf(int partition) => _partitions.GetOrAdd(
        partition,
        static (number, member) => new(new(member._topic, number))
        {
            TopicId = member._sourceId,
            RedrivenFor = member.ReadsRedriven ? member._pipeline.Handlers : null,
        },
        this);

    // The consumer calls no listener meanwhile, and counts the batch as done only afterwards.
    private void Dispatch(Consumer consumer, ConsumedBatch batch)
    {
        PartitionProgress progress = ProgressOf(batch.Partition);
        batch.Cursor!.FirstUnfinished ??= progress.FirstUnfinished;
        progress.ReadFailure = null;
        long next = batch.FirstOffset;
        try
        {
            if (progress.Failure is not null)
            {
                consumer.Pause(_topic, [batch.Partition]);
            }
            else if (!_runners.Dispatch(batch, progress, ref next))
            {
                consumer.Seek(_topic, batch.Partition, ConsumerStart.At(next));
            }
        }
        catch (StreamHouseException e)
        {
            _runners.Stop(progress, next, e);
        }
    }

    private async ValueTask ReleaseAsync(IEnumerable<int> partitions, TimeSpan patience)
    {
        List<PartitionProgress> leaving = [.. partitions.Select(p => _partitions.GetValueOrDefault(p)).OfType<PartitionProgress>()];
        leaving.ForEach(p => p.Leave());
        await SettleAsync(leaving, patience).OffContext();
        leaving.ForEach(p => p.Cancel());
        await SettleAsync(leaving, CancelTimeMax).OffContext();
        foreach (PartitionProgress left in leaving)
        {
            if (_partitions.TryRemove(left.Partition.Partition, out _) && !left.IsSettled)
            {
                Log.StillRunning(_pipeline.Logger, _group, left.Partition);
            }
        }
    }
}
