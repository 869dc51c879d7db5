using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Regions;

namespace StreamHouse.Simulation.Queues;

/// <summary>Draws the features of a queue, and runs its producer, its workers and its operator.</summary>
internal sealed class QueueWorkload(QueueRun queue, TimeSpan length)
{
    private readonly SimRandom _random = queue.Run.Random.Fork();
    private bool _hasSchedules;
    private bool _ordersLater;
    private int _running;

    /// <summary>Whether the producer and the operator have finished.</summary>
    public bool IsDone => _running == 0;

    private QueueModel Model => queue.Model;

    public async Task PrepareAsync(Durability durability)
    {
        (Model.Limit, Model.Backoff) = (_random.Between(2, 4), TimeSpan.FromMilliseconds(_random.Pick([0, 50, 400])));
        (Model.OrderedSince, Model.SpansPartitions) = (_random.Chance(0.45) ? TimeSpan.Zero : null, _random.Chance(0.25));
        _ordersLater = Model.OrderedSince is null && _random.Chance(0.45);
        // A topic refuses splits while a group has both order and schedules.
        _hasSchedules = _random.Chance(0.5) && !(Model.SpansPartitions && (_ordersLater || Model.OrderedSince is not null));
        await queue.PrepareAsync(_random.Between(1, 2), durability);
        await (_hasSchedules ? queue.SetAsync((QueueRules.DelayMaxName, 60_000)) : Task.CompletedTask);
        await (_random.Chance(0.7) ? queue.AddLettersAsync(durability, copies: _random.Chance(0.5)) : Task.CompletedTask);
        await queue.CreateAsync();
    }

    public void Start()
    {
        for (int worker = _random.Between(2, 3); worker > 0; worker--)
        {
            queue.Run.Add(new QueueWorker(queue, $"worker{worker}", _random.Pick([0.05, 0.15, 0.3])));
        }
        Begin(TimeSpan.Zero, ProduceAsync);
        Plan(_ordersLater ? 1 : 0, OrderAsync);
        Plan(Model.SpansPartitions || _random.Chance(0.2) ? 1 : 0, GrowAsync);
        Plan(_random.Pick([0, 0, 0, 1, 2]), TrimAsync);
        Plan(_random.Pick([0, 2, 4]), RedriveAsync);
    }

    private void Plan(int times, Func<Task> step)
    {
        for (; times > 0; times--)
        {
            Begin(length * 0.8 * _random.NextDouble(), step);
        }
    }

    private void Begin(TimeSpan delay, Func<Task> step)
    {
        _running++;
        queue.Kernel.World.Start(async () =>
        {
            await queue.Kernel.DelayAsync(delay);
            await step();
            _running--;
        });
    }

    private async Task ProduceAsync()
    {
        (int keys, int partitions, bool transacts) = (_random.Between(2, 6), 0, _random.Chance(0.35));
        for (int rounds = 0; rounds < 8 && (rounds < 2 || !queue.World.IsHealed); rounds++)
        {
            partitions = Math.Max(partitions, await queue.AskAsync(b => Task.FromResult(SimRemoteLog.Require(b, QueueRun.TopicName).Partitions)));
            // The leader thins large batches, and keeps them decoded.
            Job[] jobs = [.. Enumerable.Range(0, _random.Chance(0.04) ? 20 : _random.Between(1, 5)).Select(_ => Make(keys))];
            foreach (IGrouping<int, Job> batch in jobs.GroupBy(job => KeyPartitioner.PartitionOf(Encoding.ASCII.GetBytes($"{job.Key}"), partitions)))
            {
                await (transacts && _random.Chance(0.4)
                    ? queue.Producer.TransactAsync(batch.Key, [.. batch], _random.Pick<bool?>([true, true, true, false, false, null]))
                    : queue.Producer.SendAsync(batch.Key, [.. batch]));
            }
            await queue.Kernel.DelayAsync(length / 5 * _random.NextDouble());
        }
    }

    private Job Make(int keys)
    {
        Job job = Model.Make(_random.Chance(0.1) ? null : $"key{_random.Next(keys)}");
        job.IsPoison = _random.Chance(0.08);
        job.BadTime = _hasSchedules && _random.Chance(0.04) ? _random.Pick(["soon", "99999999999999"]) : null;
        job.Due = _hasSchedules && job.BadTime is null && _random.Chance(0.3) ? queue.Kernel.Now + (length / 2 * _random.NextDouble()) : null;
        return job;
    }

    private async Task OrderAsync()
    {
        await queue.SetAsync((QueueRules.OrderName, "key"));
        await queue.Run.UntilAsync(
            () => queue.World.Nodes.All(n => n.Broker is { } b ? new QueueRules(b.Cluster.Settings.Groups.Of(QueueRun.Group)).IsOrdered : !n.IsUp),
            "the news of key order");
        queue.Kernel.Trace.Add("operator", $"has switched key order on");
        Model.OrderedSince = queue.Kernel.Now;
    }

    private async Task GrowAsync()
    {
        TopicDescription topic = queue.Topic;
        queue.Kernel.Trace.Add("operator", $"{(Model.SpansPartitions ? "splits the topic" : "adds a partition")}");
        try
        {
            await queue.DoAsync(b => SimRemoteLog.Require(b, topic.Name).Partitions > topic.Partitions ? Task.CompletedTask
                : Model.SpansPartitions ? b.Splits.SplitAsync(topic.Id, KeyHash.Murmur2, dryRun: false, default)
                : b.TopicAdmin.AddPartitionsAsync(topic.Id, topic.Partitions + 1, default));
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidPartitions)
        {
            // An earlier attempt has lost its response.
            queue.Kernel.Trace.Add("operator", $"{e.Message}");
        }
    }

    private async Task TrimAsync()
    {
        if (Model.Jobs.FindAll(job => job.IsOwed) is [_, ..] stored && _random.Pick(stored).Place is var (partition, offset))
        {
            queue.Kernel.Trace.Add("operator", $"trims {partition} through {offset}");
            Model.Trims.Add((partition, offset + 1));
            await queue.AskAsync(b => b.Partitions.DeleteRecordsAsync(new(queue.Topic.Id, partition), offset + 1, default));
        }
    }

    private async Task RedriveAsync()
    {
        if (Model.Jobs.FindAll(Model.IsDead) is [_, ..] dead && _random.Pick(dead) is { Place: var (partition, offset) } job)
        {
            job.IsPoison &= _random.Chance(0.5);
            await queue.RedriveAsync(partition, offset - _random.Next(2), offset + _random.Next(2));
        }
    }
}
