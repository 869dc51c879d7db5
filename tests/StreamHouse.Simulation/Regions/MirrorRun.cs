using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Regions;

/// <summary>Two topics that one region writes and the other mirrors, with the operator's steps and the audits. A promotion swaps the roles.</summary>
internal sealed class MirrorRun(SimRun run, SimRegions all)
{
    public static readonly string[] Topics = [History.Plain, History.Compacted];

    private readonly HashSet<long> _producerIds = [];
    private readonly Dictionary<NamedPartition, long> _promotedEnds = [];
    private bool _watchesOffsets;
    private long _knownPosition;

    /// <summary>Writes in the source.</summary>
    public Pipeline Active { get; set; } = new(all.Regions[0], new History(), run.Random.Fork());

    public SimRegion Source => Active.Client.Region;

    public SimRegion Mirror => all.Regions.First(region => region != Source);

    /// <summary>Where the last promotion has found each partition.</summary>
    public IReadOnlyDictionary<NamedPartition, long> PromotedEnds => _promotedEnds;

    public async Task CreateTopicsAsync(int deleteRetentionSeconds)
    {
        TopicConfig compacted = EngineOptions.Topic.With("cleanup.policy", "compact").With("delete.retention.ms", $"{deleteRetentionSeconds}000")
            .With("min.cleanable.dirty.ratio", "0");
        await Source.CreateAsync(b => b.TopicAdmin.CreateAsync(History.Plain, 1, Source.Durability, EngineOptions.Topic, default));
        await Source.CreateAsync(b => b.TopicAdmin.CreateAsync(History.Compacted, 1, Source.Durability, compacted, default));
        all.Regions.ForEach(region => region.World.Database.Committed = transaction => CheckOffsets(region, transaction));
    }

    public async Task CreateMirrorsAsync()
    {
        // The mirror's servers may have reserved low producer ids by now.
        await (run.Random.Chance(0.3) ? Mirror.CallAsync(b => b.Partitions.NewProducerIdAsync(default)) : Task.CompletedTask);
        MirrorRequest request = new(Source.Name) { Durability = Mirror.Durability };
        bool hasPattern = run.Random.Chance(0.3);
        foreach (MirrorRequest one in hasPattern ? [request with { Pattern = ".*put" }] : Topics.Select(topic => request with { Topic = topic }))
        {
            await Mirror.CreateAsync(b => b.Mirrors.CreateAsync(one, default));
        }
        await all.UntilAsync(
            async () => (await Mirror.CallAsync(b => b.Mirrors.DescribeAsync(null, default))).Mirrors.Count == 2 ? null : "A mirror is missing.");
        await DemandReadOnlyAsync(Mirror);
    }

    /// <summary>Works while the output is copied slowly, and the source gets a partition.</summary>
    public async Task WorkAsync(int steps)
    {
        bool isSlow = run.Random.Chance(0.4);
        await (isSlow ? Mirror.CallAsync(b => b.Mirrors.LimitAsync(History.Compacted, 60, default)) : Task.CompletedTask);

        // Earlier positions may have been read before the second mirror existed.
        (_watchesOffsets, _knownPosition) = (true, Active.History.Position ?? 0);
        Require(await Active.WorkAsync(steps), "The source has refused a record.");
        if (run.Random.Chance(0.25) && Active.History.Logs.TryAdd(new NamedPartition(History.Plain, 1), []))
        {
            await Source.DoAsync(
                async b => await (SimRemoteLog.Require(b, History.Plain) is { Partitions: 1 } topic ? AddAsync(b, topic) : Task.CompletedTask));
            await Active.AppendAsync(new NamedPartition(History.Plain, 1));
        }
        await all.WaitAsync(isSlow ? 3 : 0);
        await (isSlow ? Mirror.CallAsync(b => b.Mirrors.LimitAsync(History.Compacted, 0, default)) : Task.CompletedTask);
        _watchesOffsets = false;

        static async Task AddAsync(Broker.LocalBroker broker, TopicDescription topic)
        {
            try
            {
                await broker.TopicAdmin.AddPartitionsAsync(topic.Id, 2, default);
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidPartitions)
            {
                // An earlier attempt has done it.
            }
        }
    }

    /// <summary>Waits until the mirror equals the source, with its log starts and the group's position.</summary>
    public Task AuditMirrorAsync() => all.UntilAsync(async () =>
    {
        RegionClient reader = new(Mirror);
        foreach (NamedPartition partition in Active.History.Logs.Keys)
        {
            (ReadLog source, ReadLog copy) = (await Active.Client.ReadAsync(partition), await reader.ReadAsync(partition));

            // A former source keeps a trim that a forced promotion has overtaken.
            long trimmed = partition == History.Input ? Active.History.Trimmed : 0;
            long start = copy.Start == trimmed ? Math.Max(source.Start, trimmed) : source.Start;
            if ((Active.History.Compare("The source", partition, source) ?? Active.History.Compare("The mirror", partition, copy)
                ?? ((copy.Start, copy.End) == (start, source.End) ? null
                    : $"{partition} has {copy.Start} to {copy.End}, not {source.Start} to {source.End}."))
                is { } fault)
            {
                return $"{fault} {await StatusAsync(partition.Topic)}";
            }
        }
        return await reader.FetchCommitAsync(History.Group, History.Input) is var position && position == Active.History.Position ? null
            : $"The group is at {position} in the mirror, not at {Active.History.Position}.";
    });

    /// <summary>Promotes both mirrors while the source is written to. No acknowledged record may be lost.</summary>
    public async Task PromoteAsync()
    {
        Task<bool> writing = Active.WorkAsync(int.MaxValue);
        await all.WaitAsync(run.Random.NextDouble());
        await AwaitPromotionsAsync(Promotion.Planned);
        Require(!await writing, "The sealed source has taken all records.");
        await DemandReadOnlyAsync(Source);
        RegionClient reader = new(Mirror);
        foreach (NamedPartition partition in Active.History.Logs.Keys)
        {
            string? fault = Active.History.Compare("The promoted mirror", partition, await reader.ReadAsync(partition));
            Require(fault is null, $"{fault}");
        }
        await SwapAsync(Active.History.Before(static _ => long.MaxValue));
    }

    /// <summary>Promotes both mirrors by force, while the source goes on. Returns what the source has then.</summary>
    public async Task<History> ForceAsync(bool isCut)
    {
        if (isCut)
        {
            all.Isolate(Source);
        }
        Task<bool> writing = Active.WorkAsync(run.Random.Between(0, 6));
        await AwaitPromotionsAsync(Promotion.Forced);
        await writing;
        all.Reconnect();
        await (run.Random.Chance(0.6) ? Active.ProcessAsync() : Task.CompletedTask);
        await all.WaitAsync(1);
        Dictionary<NamedPartition, long> ends = _promotedEnds;
        History before = Active.History, kept = before.Before(ends.GetValueOrDefault);
        foreach (NamedPartition partition in kept.Logs.Keys.Except(ends.Keys).ToList())
        {
            kept.Logs.Remove(partition);
        }
        foreach ((NamedPartition partition, long end) in ends)
        {
            ReadLog log = await new RegionClient(Mirror).ReadAsync(partition);
            Require(log.End == end, $"{partition} was promoted at {end}, but ends at {log.End}.");
            Require(kept.Compare("The promoted mirror", partition, log, checksKeys: false) is null, $"{partition} has a gap below its promotion.");
            kept.Logs[partition] = kept.Compare("", partition, log) is null ? kept.Logs[partition] : log.Records;
            await all.UntilAsync(async () =>
                (await StatusAsync(partition.Topic)).Partitions[partition.Number].StrayOffsets is var stray
                && (await Active.Client.ReadAsync(partition)).End - end == stray ? null : $"{partition} does not have {stray} stray offsets.");
        }
        await SwapAsync(kept);
        return before;
    }

    /// <summary>Makes the former source a mirror. Its stray records must stay readable.</summary>
    public async Task FailBackAsync(History former)
    {
        foreach (string topic in Topics)
        {
            await Mirror.CallAsync(
                b => b.Mirrors.FailBackAsync(new MirrorRequest(Source.Name) { Topic = topic }, static _ => Task.CompletedTask, default), 60);
            foreach (NamedPartition partition in former.Logs.Keys.Where(p => p.Topic == topic))
            {
                if (former.Logs[partition].Any(r => r.Key >= _promotedEnds.GetValueOrDefault(partition)))
                {
                    string branch = (await Mirror.World.Database.Store.ListTopicsAsync(default)).Select(t => t.Name)
                        .LastOrDefault(name => name.StartsWith($"{topic}.diverged", StringComparison.Ordinal)) ?? "";
                    Require(branch.Length > 0, $"No branch keeps the stray records of {partition}.");
                    string? fault =
                        former.Compare("The branch", partition, await new RegionClient(Mirror).ReadAsync(partition with { Topic = branch }));
                    Require(fault is null, $"{fault}");
                }
            }
        }

        // A server of a fleet serves the replaced topic until its next look at the metadata.
        await all.UntilAsync(async () => (await Mirror.World.Database.Store.ListTopicsAsync(default)).All(
            t => t.IsHidden || Mirror.World.Nodes.All(n => n.Broker?.Topics.Find(t.Name)?.Id == t.Id)) ? null : "A server has an outdated topic.");
        await DemandReadOnlyAsync(Mirror);
    }

    /// <summary>Waits until a mirror has stopped in this state, and copies it again.</summary>
    public async Task ResetAsync(string topic, MirroringState state)
    {
        await all.UntilAsync(
            async () => await StatusAsync(topic) is var status && status.State == state ? null : $"The mirror is not {state}: {status}");
        await Mirror.CallAsync(b => b.Mirrors.ResetAsync(topic, static _ => Task.CompletedTask, default), 60);
        await all.WaitAsync(2);
    }

    public async Task<MirrorInfo> StatusAsync(string topic) => (await Mirror.CallAsync(b => b.Mirrors.DescribeAsync(topic, default))).Mirrors[0];

    private async Task AwaitPromotionsAsync(Promotion promotion)
    {
        foreach (string topic in Topics)
        {
            await Mirror.CallAsync(b => b.Mirrors.PromoteAsync(topic, promotion, default));
        }
        _promotedEnds.Clear();
        foreach (string topic in Topics)
        {
            await all.UntilAsync(
                async () => await StatusAsync(topic) is { State: not MirroringState.Promoted } status ? $"No promotion: {status}" : null);

            // The status also shows the partitions that only the former source has.
            int count = (await Mirror.World.Database.Store.ListTopicsAsync(default)).Single(t => t.Name == topic).Partitions;
            (await StatusAsync(topic)).Partitions.Take(count).ToList().ForEach(p => _promotedEnds[new NamedPartition(topic, p.Partition)] = p.Offset);
        }
    }

    private async Task SwapAsync(History history)
    {
        _ = Active.Client.Producer is { } former && _producerIds.Add(former.Id);
        Active = new Pipeline(Mirror, history, run.Random.Fork());
        await Active.ProcessAsync();
        Require(!_producerIds.Contains(Active.Client.Producer!.Value.Id), "A producer has the id of one that may reconnect from the other region.");
    }

    private async Task DemandReadOnlyAsync(SimRegion region)
    {
        Require(!await new Pipeline(region, new History(), run.Random.Fork()).WorkAsync(1), $"{region.Name} has taken a record while read-only.");

        // After a crash, the coordinator repeats the abort. Its marker would follow an early promotion.
        await all.UntilAsync(async () =>
            await region.World.Database.Store.ListTransactionsAsync("", onlyUnfinished: true, default) is [] ? null : "An abort is not done.");
    }

    // A group that fails over must find the output of all input below its position.
    private void CheckOffsets(SimRegion region, SimTransaction transaction)
    {
        if (!_watchesOffsets || region != Mirror || transaction.Name != nameof(IMirrorStore.CopyOffsetsAsync))
        {
            return;
        }

        // A topic that a failback has replaced keeps its last position.
        TopicId input = region.World.Database.Store.ListTopicsAsync(default).Result.Single(t => t.Name == History.Plain).Id;
        if (region.World.Database.Store.ReadLinksAsync(default).Result.Mirrors.Any(m => m.Topic == input && m.PassedTopics is not null))
        {
            // The mirror has said that its offsets pass the output.
            _knownPosition = Active.History.Position ?? 0;
        }
        long position = region.World.Database.Store.FetchOffsetsAsync(History.Group, default).Result
            .Where(o => o.Partition.Topic == input).Select(o => o.Offset).DefaultIfEmpty().Max();
        List<PartitionStatus> outputs =
        [
            .. region.World.Nodes.Select(n => n.Broker).Where(b => b?.Topics.Find(History.Compacted) is not null)
                .Select(b => b!.Partitions.Describe(History.Output.In(b))).Where(p => p.Online),
        ];
        long epoch = outputs.Count == 0 ? 0 : region.World.Database.Store.ReadLeasesAsync([outputs[0].Partition], default).Result[0].Epoch;
        Require(
            position <= _knownPosition || outputs.TrueForAll(p => p.LeaderEpoch < epoch || p.HighWatermark > Active.History.Outputs[position]),
            $"The group's position {position} was copied before its output.");
    }
}
