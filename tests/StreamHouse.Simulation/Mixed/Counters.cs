using System.Globalization;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Mixed;

/// <summary>A counter in an active-active topic. Each increment is the next power of four, so a sum shows which are lost or doubled.</summary>
internal sealed class Counters(Stage stage)
{
    private const string Topic = "stock";
    private const int IncrementsMax = 30;

    private static readonly NamedPartition Partition = new(Topic, 0);

    private readonly List<Site> _writers = [];
    private readonly HashSet<int> _excused = [];
    private bool _exists;

    public int Count => _writers.Count;

    public async Task CreateAsync()
    {
        TopicConfig config = EngineOptions.Topic.With(TopicConfig.MergeName, "counter")
            .With(TopicConfig.RegionsName, string.Join(',', stage.Sites.Select(site => site.Name)));
        foreach (Site site in stage.Sites)
        {
            await site.OrderAsync(
                b => b.Topics.Find(Topic) is null ? b.TopicAdmin.CreateAsync(Topic, 1, site.Durability, config, default) : Task.CompletedTask);
        }
        _exists = true;
    }

    public async Task WorkAsync(Site site)
    {
        if (_exists && Count < IncrementsMax)
        {
            await new RegionClient(site.Region).AppendAsync(Partition, [new("tea", (1L << (2 * Count)).ToString(CultureInfo.InvariantCulture))]);
            stage.Story.Note(Feature.Counter, $"increment {Count} is acknowledged in {site.Name}");
            _writers.Add(site);
        }
    }

    /// <summary>A stopped region goes back to a copy. It loses its later increments, unless the other region has them.</summary>
    public async Task ExcuseAsync(Site site, int first)
    {
        long kept = _exists ? await ReadAsync(stage.Sites.First(other => other != site)) : 0;
        _excused.UnionWith(Enumerable.Range(first, Count - first).Where(n => _writers[n] == site && DigitOf(kept, n) == 0));
    }

    /// <summary>Both regions must reach the right sum, unless a link says that it has stopped.</summary>
    public Task AuditAsync() => !_exists ? Task.CompletedTask : stage.Home.UntilAsync(async () =>
    {
        List<long> sums = [];
        foreach (Site site in stage.Sites)
        {
            RegionLinkInfo link = (await site.OrderAsync(broker => broker.Mirrors.DescribeAsync(Topic, default))).Regions[0];
            if (link.State is MirroringState.Failed or MirroringState.Diverged or MirroringState.Behind
                && stage.Story.Acted.Contains(Feature.PutBack))
            {
                stage.Story.Note($"sees that the link of {site.Name} has stopped: {link.Problem}");
                return null;
            }
            sums.Add(await ReadAsync(site));
        }
        int[] wrong = [.. Enumerable.Range(0, IncrementsMax).Where(n => sums.Exists(sum => !IsRight(n, DigitOf(sum, n))))];
        return wrong.Length > 0 ? $"The counter has lost or doubled the increments {string.Join(' ', wrong)}, and no link says so."
            : sums[0] != sums[1] ? $"The counter is {sums[0]} in one region, and {sums[1]} in the other."
            : null;
    });

    private static long DigitOf(long sum, int increment) => (sum >> (2 * increment)) & 3;

    private static async Task<long> ReadAsync(Site site) => long.Parse(
        (await new RegionClient(site.Region).ReadAsync(Partition)).Records.Values.LastOrDefault()?.Value ?? "0", CultureInfo.InvariantCulture);

    private bool IsRight(int increment, long times) => increment < Count ? times == 1 || (times == 0 && _excused.Contains(increment)) : times == 0;
}
