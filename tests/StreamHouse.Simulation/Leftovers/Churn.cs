using System.Text;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Queues;

namespace StreamHouse.Simulation.Leftovers;

/// <summary>
/// Clients that never come back. Each shift has a new topic, new producers, a new transactional id, new groups and a new queue. Beside them, an
/// expiring topic with a queue and a compacted topic stay. The work repeats after six shifts.
/// </summary>
internal sealed class Churn(Site site)
{
    private const int ShiftsOfTopic = 6;
    private const string LastingQueue = "shipping";

    private static readonly TopicConfig Compacted = TopicConfig.Default.With("cleanup.policy", "compact");

    private static readonly TopicConfig[] Configs =
        [TopicConfig.Default, TopicConfig.Default.With("retention.ms", "3600000"), TopicConfig.Default.With("retention.ms", "86400000")];

    private readonly Queue<TopicId> _passing = [];
    private TopicDescription _orders = null!;
    private TopicDescription _profiles = null!;

    public async Task BeginAsync() => (_orders, _profiles) = (await CreateAsync(Stage.Topic, TopicConfig.Default), await CreateAsync("profiles", Compacted));

    public async Task WorkAsync(int shift)
    {
        TopicDescription topic = await CreateAsync($"topic{shift}", shift % 6 == 5 ? Compacted : Configs[shift % 3]);
        _passing.Enqueue(topic.Id);
        Task[] clients =
        [
            ProduceAsync(new(_profiles.Id, 0), shift), TransactAsync(new(_orders.Id, shift % 2), shift), ConsumeAsync(shift),
            WorkOffAsync(topic, $"queue{shift}", shift), WorkOffAsync(_orders, LastingQueue, shift), ShareAsync($"member{shift}"),
        ];
        foreach (Task client in clients)
        {
            await client;
        }
        if (_passing.Count > ShiftsOfTopic)
        {
            TopicId old = _passing.Dequeue();
            await site.OrderAsync(broker => broker.Topics.Find(old) is null ? Task.CompletedTask : broker.TopicAdmin.DeleteAsync(old, default));
        }
    }

    private async Task<TopicDescription> CreateAsync(string name, TopicConfig config) => await site.OrderAsync(
        async broker => broker.Topics.Find(name) ?? await broker.TopicAdmin.CreateAsync(name, 2, site.Durability, config, default));

    private async Task ProduceAsync(TopicPartition partition, int shift) =>
        await AppendAsync(partition, shift, new(await site.AskAsync(broker => broker.Partitions.NewProducerIdAsync(default)), 0), claim: null);

    // One key is overwritten, and one lives for a shift. The last record is its tombstone.
    private Task<bool> AppendAsync(TopicPartition partition, int shift, ProducerIdentity producer, TransactionClaim? claim)
    {
        using RecordBatchBuilder builder = new();
        long now = site.World.Kernel.World.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        builder.Add(now, "lasting"u8, Encoding.ASCII.GetBytes($"{shift}"));
        builder.Add(now, Encoding.ASCII.GetBytes($"key{shift}"), Encoding.ASCII.GetBytes($"{shift}"));
        if (partition.Topic == _profiles.Id)
        {
            builder.Add(now, Encoding.ASCII.GetBytes($"key{shift - 1}"), OptionalBytes.Null);
        }
        byte[] batch = builder
            .Build(new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0, IsTransactional = claim is not null }).ToArray();
        return site.AskAsync(
            async broker =>
            {
                AppendResult result = await Requests.AppendAsync(broker, partition, batch, Acks.All, claim);
                Site.Demand(result.Error, result.Message);
                return true;
            },
            $"{partition}");
    }

    // It commits, aborts, or vanishes.
    private async Task TransactAsync(TopicPartition partition, int shift)
    {
        string id = $"pipeline{shift}";
        ProducerIdentity producer = await site.AskAsync(broker => broker.Transactions.InitAsync(id, TimeSpan.FromMinutes(10), null, default), id);
        await AppendAsync(partition, shift, producer, new(id, true));
        TransactionalCommit commit = new(id, producer, id, null, [new OffsetCommit(partition, 0)]) { Begins = true };
        await DemandAsync(async broker => (await broker.Transactions.CommitOffsetsAsync(commit, default))[0], id);
        if (shift % 3 < 2)
        {
            await site.AskAsync(broker => broker.Transactions.EndAsync(id, producer, commits: shift % 3 == 0, bumpsEpoch: true, default), id);
        }
    }

    // A member of either protocol reads the oldest records. It leaves, or vanishes.
    private async Task ConsumeAsync(int shift)
    {
        string group = $"group{shift}";
        Membership member = new(group, isClassic: shift % 2 == 0);
        TopicPartition partition = new(_orders.Id, shift % 2);
        long start = await site.AskAsync(
            async broker =>
            {
                long first = (await broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Earliest, 0, ReadConsistency.Strong, default)).Offset;
                await Requests.FetchAsync(broker, partition, first, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted);
                return first;
            },
            $"{partition}");
        await site.UntilAsync(async () =>
        {
            try
            {
                await member.StayAsync(site);
                await site.AskAsync(broker => Stage.CommitAsync(broker, group, member.Me, [new(partition, start)]), group);
                return null;
            }
            catch (Exception e) when (Site.IsPassing(e) || Membership.IsExpelled(e))
            {
                member.Forget();
                return e.Message;
            }
        });
        await (shift % 3 == 0 ? member.LeaveAsync(site) : Task.CompletedTask);
    }

    // A worker accepts all but the last record of its take.
    private async Task WorkOffAsync(TopicDescription topic, string group, int shift)
    {
        await site.OrderAsync(async broker =>
        {
            await broker.Cluster.ChangeGroupSettingsAsync(group, new QueueChoices(IsOrdered: group == LastingQueue, HasTrueClocks: true).ToRows(), default);
            await broker.Queues.CreateWithAsync(group, topic.Id, [QueueDefaults.MarkName], default);
        });
        await ProduceAsync(new(topic.Id, shift % 2), shift);
        TakeRequest request = new(group, [], new(shift + 1, 100, 1 << 20) { Lock = TimeSpan.FromSeconds(30) }, TimeSpan.Zero);
        Taken taken = await site.AskAsync(broker => Taken.FromAsync(broker, topic, request), group);
        Settlement[] accepts =
        [
            .. taken.Records.SkipLast(1).Select(
                record => new Settlement(record.Partition, shift + 1, SettlementKind.Receipt, [new(record.Offset, record.Offset, AcknowledgeType.Accept)])),
        ];
        await site.AskAsync(broker => broker.Queues.SettleAsync(group, accepts, default), group);
    }

    private async Task ShareAsync(string member)
    {
        MemberHeartbeat join = new() { Group = "sharing", MemberId = member, Epoch = MemberHeartbeat.JoinEpoch, Topics = [Stage.Topic] };
        await DemandAsync(async broker => (await broker.Groups.ShareHeartbeatAsync(join, default)).Error, join.Group);
    }

    private Task<bool> DemandAsync(Func<LocalBroker, Task<BrokerErrorCode>> call, string route) => site.AskAsync(
        async broker =>
        {
            Site.Demand(await call(broker));
            return true;
        },
        route);
}
