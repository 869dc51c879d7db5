using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Queues;
using StreamHouse.Simulation.Regions;

namespace StreamHouse.Simulation.Mixed;

/// <summary>
/// The workers of a queue, in the producer's region. They create it only where it is missing, so its settings must survive each step of the operator.
/// They must get each record, none early or out of its order, and none after its confirmed accept. They reject some, which a redrive must
/// bring back at the end.
/// </summary>
internal sealed class Workers(SimKernel kernel, Ledger ledger, Story story, QueueChoices choices) : Application(kernel)
{
    private const string Group = "shipping";

    private static readonly TimeSpan SkewMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UnsealingMax = TimeSpan.FromSeconds(10);

    private readonly HashSet<Written> _handled = [];
    private readonly Dictionary<Written, TimeSpan> _confirmed = [];
    private readonly HashSet<Written> _rejected = [];
    private long _holders;
    private bool _rejects = true;
    private bool _hasQueue;
    private TimeSpan _sealedUntil;

    private IEnumerable<Written> Unhandled => ledger.Records.Where(r => r.IsOwed && !_handled.Contains(r) && !ledger.IsReplaced(r, _handled));

    /// <summary>Lets the records return whose accepts were confirmed since a time.</summary>
    public void ExcuseSince(TimeSpan time) => _confirmed.Where(c => c.Value >= time).ToList().ForEach(c => _confirmed.Remove(c.Key));

    /// <summary>One server has removed the seal. The leaders on other servers refuse takes until they have read that.</summary>
    public void ExcuseSeal() => _sealedUntil = Kernel.Now + UnsealingMax;

    /// <summary>Lets the queue forget what was rejected so far. A mirror that has just begun anew has only the start offsets.</summary>
    public void ExcuseDead() => _handled.UnionWith(_rejected);

    /// <summary>Ends the rejections, redrives, and names a record that no worker has handled yet.</summary>
    public async Task<string?> RedriveAsync(Site site)
    {
        _rejects = false;
        TopicDescription topic = await site.DescribeAsync(Stage.Topic);
        for (int partition = 0; _hasQueue && partition < topic.Partitions; partition++)
        {
            TopicPartition one = new(topic.Id, partition);
            long redriven = await site.OrderAsync(broker => broker.Queues.RedriveAsync(Group, one, 0, long.MaxValue, default));
            Kernel.Trace.Add(Group, $"has redriven {redriven} records of partition {partition} in {site.Name}");
        }
        return Unhandled.FirstOrDefault() is not { } record ? null
            : $"No worker gets {record}{(_rejected.Contains(record) ? " after its redrive" : "")}.";
    }

    /// <summary>Lets the records return from an offset of each partition on.</summary>
    public void ExcuseFrom(long[] starts) => _confirmed.Keys
        .Where(r => r.Place is not var (partition, offset) || offset >= starts.ElementAtOrDefault(partition)).ToList()
        .ForEach(r => _confirmed.Remove(r));

    public static async Task<long[]> ReadStartsAsync(Site site) =>
    [
        .. (await site.OrderAsync(broker => broker.Queues.ListAsync(Group, SimRemoteLog.Require(broker, Stage.Topic).Id, default)))
            .SelectMany(queue => queue.Partitions).Select(partition => partition.StartOffset),
    ];

    /// <summary>Call it after the deletion of the topic.</summary>
    public static async Task RequireNoRowsAsync(Site site) => Require(
        await site.OrderAsync(broker => Task.FromResult(broker.Cluster.Settings.Groups.RowsOf(Group).IsEmpty))
            || (await site.OrderAsync(broker => broker.Queues.ListAsync(Group, null, default))).Count > 0,
        $"The deleted topic has left the settings of its queue in {site.Name}.");

    protected override async Task<TimeSpan> StepAsync(Site site)
    {
        if (!_hasQueue)
        {
            await site.OrderAsync(CreateAsync);
            _hasQueue = true;
        }
        try
        {
            TakeRequest request = new(Group, [], new(++_holders, Random.Between(2, 4), 1 << 20) { Lock = TimeSpan.FromSeconds(1) }, TimeSpan.Zero);
            Taken taken = await site.TryAsync(broker => Taken.FromAsync(broker, SimRemoteLog.Require(broker, Stage.Topic), request), Group);
            taken.Records.ForEach(record => Check(site, record));
            foreach (TakenRecord record in taken.Records)
            {
                await HandleAsync(site, record, request.Terms.Holder);
            }
            taken.Errors.ForEach(error => Site.Demand(error));
            return TimeSpan.FromMilliseconds(Random.Between(20, taken.Records.Count > 0 ? 300 : 1500));
        }
        catch (Exception e) when (Site.IsPassing(e) || (e is BrokerException { Code: BrokerErrorCode.TopicReadOnly } && Kernel.Now < _sealedUntil))
        {
            Kernel.Trace.Add(Group, $"{e.Message}");
            return TimeSpan.FromMilliseconds(300);
        }
    }

    protected override Task CloseAsync(Site site)
    {
        _hasQueue = false;
        return Task.CompletedTask;
    }

    private async Task CreateAsync(LocalBroker broker)
    {
        TopicId topic = SimRemoteLog.Require(broker, Stage.Topic).Id;
        if ((await broker.Queues.ListAsync(Group, topic, default)).Count == 0)
        {
            await broker.Cluster.ChangeGroupSettingsAsync(Group, choices.ToRows(), default);
            await broker.Queues.CreateWithAsync(Group, topic, [QueueDefaults.MarkName], default);
            return;
        }

        // The workers would not notice a lost backoff, or a lost topic of letters.
        await broker.Cluster.ReadAsync(isFresh: true);
        Dictionary<string, string> wanted = QueueDefaults.Fill(Group, choices.ToRows().ToDictionary(row => row.Key, row => row.Value!));
        string[] changed = [.. broker.Cluster.Settings.Groups.OfQueues(Group).Except(wanted).Select(setting => $"{setting.Key}={setting.Value}")];
        Require(changed.Length == 0, $"The queue has lost its settings, and has {string.Join(' ', changed)}.");
    }

    private void Check(Site site, TakenRecord taken)
    {
        Written record = ledger.Records[taken.Number];
        Kernel.Trace.Add(Group, $"gets delivery {taken.Count} of {record} in {site.Name}");
        story.Acted.Add(Feature.Queues);
        Require(record.Outcome != Outcome.Hidden, $"A worker gets {record}, whose transaction is open or aborted.");
        Require(!_confirmed.ContainsKey(record), $"A worker gets {record} in {site.Name} again after a confirmed accept.");
        bool isEarly = record.DueAt - SkewMax > Kernel.World.Clock.GetUtcNow();

        // A trim expires a waiting record. A mirror may still have it, and a redrive does not wait for its time.
        bool mayBeRedriven = record.IsTrimmed && !_rejects;
        Require(!isEarly || mayBeRedriven, $"A worker gets {record} in {site.Name} before its time.");
        IEnumerable<Written> open = Unhandled.Except(_rejected).Where(older => !ledger.IsReplaced(older, [record]));
        Written? skipped = choices.IsOrdered ? ledger.FindSkipped(record, open) : null;
        Require(skipped is null, $"A worker gets {record} in {site.Name}, but {skipped} is not finished.");
    }

    // Some early deliveries fail or are abandoned, so that the operator's steps meet open records between finished ones.
    private async Task HandleAsync(Site site, TakenRecord taken, long holder)
    {
        (Written record, bool fails) = (ledger.Records[taken.Number], taken.Count <= choices.FailuresMax && Random.Chance(0.25));
        if (fails && Random.Chance(0.6))
        {
            return;
        }
        AcknowledgeType type = fails ? AcknowledgeType.Release : _rejects && record.Number % 7 == 2 ? AcknowledgeType.Reject : AcknowledgeType.Accept;
        _handled.UnionWith(type == AcknowledgeType.Accept ? [record] : []);
        _rejected.UnionWith(type == AcknowledgeType.Reject ? [record] : []);
        Acknowledgement ack = new(taken.Offset, taken.Offset, type);
        Settlement settlement = new(taken.Partition, holder, SettlementKind.Receipt, [ack]);
        if (await site.TryAsync(broker => broker.Queues.SettleAsync(Group, [settlement], default), Group) is [BrokerErrorCode.None]
            && type == AcknowledgeType.Accept)
        {
            Kernel.Trace.Add(Group, $"has accepted {record}");
            _confirmed[record] = Kernel.Now;
        }
    }
}
