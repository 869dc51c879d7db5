using System.Text;
using StreamHouse.Broker.Async;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Regions;

/// <summary>An active-active topic in all regions, with its writers and its audit.</summary>
internal sealed class ActiveRun(SimRun run, SimRegions all, MergeKind kind, int deleteRetentionSeconds)
{
    public const string Topic = "carts";

    private static readonly string[] Keys = ["a", "b", "c", "doomed"];

    private readonly int _partitions = run.Random.Between(1, 2);
    private readonly MergeModel _model = new(kind, run.Random.Fork());

    public Task CreateAsync(SimRegion region) => region.CreateAsync(b => b.TopicAdmin.CreateAsync(
        Topic, _partitions, region.Durability,
        EngineOptions.Topic.With(TopicConfig.MergeName, kind.ToString().ToLowerInvariant()).With(TopicConfig.RegionsName, NamesOf(all.Regions))
            .With("delete.retention.ms", $"{deleteRetentionSeconds}000").With("min.cleanable.dirty.ratio", "0"),
        default));

    /// <summary>Gives the topic these regions, in each of them.</summary>
    public static async Task SetRegionsAsync(List<SimRegion> regions)
    {
        foreach (SimRegion region in regions)
        {
            await region.CallAsync(async b => await b.TopicAdmin.ChangeConfigAsync(
                SimRemoteLog.Require(b, Topic).Id, [new TopicConfigChange(TopicConfig.RegionsName, TopicConfigOperation.Set, NamesOf(regions))],
                default));
        }
    }

    /// <summary>Lets some regions write the same keys at the same time.</summary>
    public Task WriteAsync(IEnumerable<SimRegion> regions, int steps) =>
        TaskWaits.AllAsync(regions.Select(r => WriteAsync(r, steps, run.Random.Fork())));

    /// <summary>Gives the key "doomed" a value, or deletes it. Another key follows, because the last record of a log never expires.</summary>
    public async Task WriteDoomedAsync(SimRegion region, string? value)
    {
        RegionClient client = new(region);
        await client.AppendAsync(HomeOf("doomed"), [_model.Overwrite(region.Name, "doomed", seen: null, value)]);
        await client.AppendAsync(HomeOf("doomed"), [_model.Write(region.Name, Keys.First(key => HomeOf(key) == HomeOf("doomed")), seen: null)]);
    }

    /// <summary>Whether a region still has a record of the key "doomed".</summary>
    public async Task<bool> HasDoomedAsync(SimRegion region) =>
        (await new RegionClient(region).ReadAsync(HomeOf("doomed"))).Records.Values.Any(r => r.Key == "doomed");

    /// <summary>Waits until a region is told that it must start again, and lets it do so.</summary>
    public async Task RejoinAsync(SimRegion region)
    {
        await all.UntilAsync(async () =>
            (await region.CallAsync(b => b.Mirrors.DescribeAsync(Topic, default))).Regions.Any(
                r => r.State == MirroringState.Failed && r.Problem!.Contains("create it again"))
                ? null
                : $"{region.Name} has joined with its old keys.");
        await region.DoAsync(b => b.Topics.Find(Topic) is { } topic ? b.TopicAdmin.DeleteAsync(topic.Id, default) : Task.CompletedTask);
        await all.WaitAsync(2);
        await CreateAsync(region);
    }

    /// <summary>Waits until the regions have the same values, these are right, and nothing more is appended.</summary>
    public Task AuditAsync(List<SimRegion> regions) => all.UntilAsync(async () =>
    {
        List<(Dictionary<string, string?> Values, long Ends)> before = await ReadAsync(regions);
        string? fault =
            regions.Zip(before).SelectMany(_ => Keys, (read, key) => (Region: read.First, Key: key, Value: read.Second.Values.GetValueOrDefault(key)))
            .Select(r => r.Value != before[0].Values.GetValueOrDefault(r.Key)
                ? $"'{r.Key}' is {r.Value} in {r.Region.Name}, but {before[0].Values.GetValueOrDefault(r.Key)} in {regions[0].Name}."
                : _model.Check(r.Key, r.Value))
            .FirstOrDefault(found => found is not null);
        await all.WaitAsync(fault is null ? 1 : 0);
        return fault ?? ((await ReadAsync(regions)).Sum(r => r.Ends) == before.Sum(r => r.Ends) ? null : "The regions keep appending.");
    });

    private static string NamesOf(List<SimRegion> regions) => string.Join(',', regions.Select(r => r.Name));

    private NamedPartition HomeOf(string key) => new(Topic, KeyPartitioner.PartitionOf(Encoding.UTF8.GetBytes(key), _partitions));

    private async Task<List<(Dictionary<string, string?> Values, long Ends)>> ReadAsync(List<SimRegion> regions)
    {
        List<(Dictionary<string, string?>, long)> read = [];
        foreach (SimRegion region in regions)
        {
            (Dictionary<string, string?> values, long ends) = ([], 0);
            for (int partition = 0; partition < _partitions; partition++)
            {
                ReadLog log = await new RegionClient(region).ReadAsync(new NamedPartition(Topic, partition));
                log.Records.Values.ToList().ForEach(record => values[record.Key] = record.Value);
                ends += log.End;
            }
            read.Add((values, ends));
        }
        return read;
    }

    private async Task<bool> WriteAsync(SimRegion region, int steps, SimRandom random)
    {
        RegionClient client = new(region);
        for (int i = 0; i < steps; i++)
        {
            string key = Keys[random.Next(3)];
            string? seen = kind == MergeKind.Counter || random.Chance(0.4) ? null
                : (await client.ReadAsync(HomeOf(key))).Records.Values.LastOrDefault(r => r.Key == key)?.Value;
            Entry[] entries = [.. Enumerable.Range(0, random.Between(1, 2)).Select(_ => _model.Write(region.Name, key, seen))];
            await client.AppendAsync(HomeOf(key), entries, times: random.Chance(0.2) ? 2 : 1);
            await (_partitions == 2 && random.Chance(0.1) ? MisplaceAsync(region, entries[0])
                : all.WaitAsync(random.NextDouble() * random.NextDouble()));
        }
        return true;
    }

    private async Task MisplaceAsync(SimRegion region, Entry entry)
    {
        try
        {
            await new RegionClient(region).AppendAsync(new NamedPartition(Topic, 1 - HomeOf(entry.Key).Number), [entry]);
            Require(false, $"{region.Name} has taken '{entry.Key}' in another partition, where it never meets the other writes.");
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRecord)
        {
            // That is the rule.
        }
    }
}
