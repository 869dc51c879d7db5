using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mixed;

/// <summary>The regions and the applications on which the operator acts, and the audit of their topic.</summary>
internal sealed class Stage : IDisposable
{
    public const string Topic = "orders";

    private readonly SimRun _run;
    private readonly bool _isClassic;

    public Stage(SimRun run, SimRegions regions, IReadOnlySet<Feature> features)
    {
        (_run, Regions, Story) = (run, regions, run.Story = new Story(run.Kernel));
        Sites = regions.Regions.ConvertAll(region => new Site(regions, region, features));
        (Home, _isClassic) = (Sites[0], features.Contains(Feature.Classic));
        QueueChoices choices = new(IsOrdered: run.Kernel.Seed % 2 == 0, HasTrueClocks: !features.Contains(Feature.WrongClock));
        bool hasQueue = features.Contains(Feature.Queues);
        Writer = new(run.Kernel, Ledger, Story, features.Contains(Feature.Transactions)) { Schedules = hasQueue && choices.HasSchedules };
        Workers = hasQueue ? new(run.Kernel, Ledger, Story, choices) : null;
    }

    public SimRegions Regions { get; }

    public Story Story { get; }

    public SimRandom Random => _run.Random;

    public SimKernel Kernel => _run.Kernel;

    public List<Site> Sites { get; }

    /// <summary>The region in which the producer writes.</summary>
    public Site Home { get; set; }

    public Site Away => Sites.First(site => site != Home);

    public Ledger Ledger { get; } = new();

    public Writer Writer { get; }

    /// <summary>Null in a run without queues.</summary>
    public Workers? Workers { get; }

    /// <summary>Each group with its region. Null for a group that moves with the producer.</summary>
    public List<(GroupReader Reader, Site? Region)> Readers { get; } = [];

    /// <summary>Counts the promotions. Checkpoints and copies from before one have a topic in another role.</summary>
    public int Era { get; set; }

    /// <summary>When the home was promoted. Its earlier checkpoints are those of a mirror.</summary>
    public TimeSpan PromotedAt { get; set; }

    /// <summary>Whether the home's topic has got another history since the operator has last seen the mirror equal to it.</summary>
    public bool HasNewHistory { get; set; }

    /// <summary>A skip of a group that reads the mirror of a lost history. It is a fault unless that mirror is reset, replaced or forced.</summary>
    public string? OpenSkip { get; set; }

    /// <summary>Whether the product has reported damage that only a recovery mends. The run ends then.</summary>
    public bool IsDamaged { get; set; }

    public static async Task<bool> CommitAsync(LocalBroker broker, string group, MemberIdentity? member, OffsetCommit[] commits)
    {
        (await broker.Groups.CommitOffsetsAsync(group, member, commits, default)).ToList().ForEach(error => Site.Demand(error));
        return true;
    }

    public Task WaitAsync(double seconds) => Kernel.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Does something later, while the operator goes on.</summary>
    public void After(double seconds, Action act) => Kernel.Schedule(Kernel.World, TimeSpan.FromSeconds(seconds), _ => act(), null);

    public GroupReader AddReader(string group, Site? region, int? first)
    {
        Readers.Add((new GroupReader(Kernel, Ledger, group, _isClassic, NoteSkip) { First = first, IsSlow = Random.Chance(0.5) }, region));
        return Readers[^1].Reader;
    }

    public IEnumerable<GroupReader> ReadersIn(Site site) => Readers.Where(r => (r.Region ?? Home) == site).Select(r => r.Reader);

    public void StartApplications()
    {
        Writer.Start(Home);
        Workers?.Start(Home);
        Readers.ForEach(r => r.Reader.Start(r.Region ?? Home));
    }

    public async Task StopApplicationsAsync(Site site)
    {
        await (site == Home ? Writer.StopAsync() : Task.CompletedTask);
        await StopReadersAsync(site);
    }

    public async Task StopReadersAsync(Site site)
    {
        await (site == Home && Workers is not null ? Workers.StopAsync() : Task.CompletedTask);
        foreach (Task stop in ReadersIn(site).Select(reader => reader.StopAsync()).ToList())
        {
            await stop;
        }
    }

    /// <summary>Resets the stopped groups of a region to the start of each partition in which they have no offset.</summary>
    public async Task FillOffsetsAsync(Site site)
    {
        foreach (string group in ReadersIn(site).Select(reader => reader.Group))
        {
            List<TopicPartition> lacking = await ListWithoutOffsetAsync(site, group);
            if (lacking.Count > 0)
            {
                await site.UntilAsync(() => TryResetAsync(group, lacking));
            }
        }

        // A join whose response was lost leaves a member until its session ends. Only an empty group takes a reset.
        async Task<string?> TryResetAsync(string group, List<TopicPartition> partitions)
        {
            try
            {
                await site.AskAsync(broker => CommitAsync(broker, group, null, [.. partitions.Select(p => new OffsetCommit(p, 0))]), group);
                return null;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.UnknownMember)
            {
                return $"The stopped group {group} still has a member.";
            }
        }
    }

    /// <summary>Waits until the home's groups have offsets in all partitions. Only offsets outlast a promotion or an undelete.</summary>
    public async Task AwaitOffsetsAsync()
    {
        foreach (string group in ReadersIn(Home).Select(reader => reader.Group))
        {
            await Home.UntilAsync(async () => await ListWithoutOffsetAsync(Home, group) is [] ? null : $"The group {group} lacks an offset.");
        }
    }

    /// <summary>Reads the committed records of a whole topic. It waits for the markers of a commit, but not for an open transaction.</summary>
    public async Task<List<Found>> ReadAsync(Site site, string name = Topic)
    {
        TopicDescription topic = await site.DescribeAsync(name);
        List<Found> log = [];
        foreach (TopicPartition partition in Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Id, p)))
        {
            long next = 0;
            await site.UntilAsync(async () =>
            {
                for (long from = -1; from < next;)
                {
                    Fetched fetched = await FetchAsync(site, partition, from = next, IsolationLevel.ReadCommitted);
                    (List<Found> records, next) = Ledger.Read(fetched, partition.Partition, Math.Max(from, fetched.LogStart));
                    log.AddRange(records);
                    if (next >= fetched.HighWatermark && fetched.Error == BrokerErrorCode.None)
                    {
                        return null;
                    }
                }
                Fetched rest = await FetchAsync(site, partition, next, IsolationLevel.ReadUncommitted);
                return Ledger.ReadUnchecked(rest, partition.Partition, next).Records.TrueForAll(found => found.Record.Outcome == Outcome.Hidden)
                    && rest.LastStable < rest.HighWatermark ? null : $"Readers of committed records stop at {partition.Partition}/{next} of {name}.";
            });
        }
        return log;
    }

    /// <summary>Reads the home's topic while the producer is stopped. It may lack only the records whose loss was announced.</summary>
    /// <param name="when">The step, for the message.</param>
    /// <param name="wasAnnounced">Chooses among the missing records those that the step has announced.</param>
    public async Task AuditAsync(string when, Func<List<Written>, IEnumerable<Written>>? wasAnnounced = null)
    {
        List<Found> log = await ReadAsync(Home);
        List<Written> missing = Ledger.FindMissing(Home.Name, log);
        Story.Acted.UnionWith(Ledger.HasSeenCompaction ? [Feature.Compaction] : []);
        Story.Acted.UnionWith(_isClassic && Readers.Exists(r => r.Reader.HasRead) ? [Feature.Classic] : []);
        (wasAnnounced?.Invoke(missing) ?? []).ToList().ForEach(record => record.IsExcused = true);
        missing.RemoveAll(record => record.IsExcused);
        Require(
            missing.Count == 0, $"{when}, {Home.Name} has lost {missing.Count} acknowledged records in silence, such as {missing.FirstOrDefault()}.");
        (Written Record, string? Field) misread = (await ListMisreadAsync(log)).Find(m => m.Record.IsOwed && !m.Record.MayBeMisread);
        Require(
            misread.Record is null,
            $"{when}, {Home.Name} reads {misread.Record} with {misread.Field ?? "no schema"}, not {misread.Record?.Schema?.Field}.");
    }

    /// <summary>Returns the records whose schema id is unknown in the home, or stands for a schema with another field.</summary>
    public async Task<List<(Written Record, string? Field)>> ListMisreadAsync(List<Found> log)
    {
        List<(Written, string?)> misread = [];
        foreach (IGrouping<int, Written> records in log.Select(f => f.Record).Where(r => r.Schema is not null).GroupBy(r => r.Schema!.Value.Id))
        {
            string? field = await Home.AskAsync(broker => SimRegistry.Of(broker).FindFieldAsync(records.Key));
            misread.AddRange(records.Where(record => record.Schema!.Value.Field != field).Select(record => (record, field)));
        }
        return misread;
    }

    public void RequireNoOpenSkip() => Require(OpenSkip is null, $"{OpenSkip}");

    public void Dispose() => Sites.ForEach(site => site.Dispose());

    private void NoteSkip(Site site, string skip)
    {
        Require(site != Home && HasNewHistory, skip);
        OpenSkip ??= skip;
    }

    private static Task<Fetched> FetchAsync(Site site, TopicPartition partition, long from, IsolationLevel isolation) => site.AskAsync(
        async broker =>
        {
            Fetched read = await Requests.FetchAsync(
                broker, partition, from, 1 << 20, TimeSpan.Zero, consistency: ReadConsistency.Linearizable, isolation: isolation);
            Site.Demand(from < read.LogStart ? BrokerErrorCode.None : read.Error, read.Message);
            return read;
        },
        $"{partition.Partition}");

    private static async Task<List<TopicPartition>> ListWithoutOffsetAsync(Site site, string group)
    {
        TopicDescription topic = await site.DescribeAsync(Topic);
        IReadOnlyList<GroupOffset> offsets = await site.AskAsync(broker => broker.Groups.FetchOffsetsAsync(group, null, default), group);
        return [.. Enumerable.Range(0, topic.Partitions).Select(p => new TopicPartition(topic.Id, p)).Except(offsets.Select(o => o.Partition))];
    }
}
