using StreamHouse.Contracts;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Regions;

/// <summary>Writes records, transactions and group offsets in one region, and notes them in a history.</summary>
internal sealed class Pipeline(SimRegion region, History history, SimRandom random)
{
    private readonly string _id = $"{region.Name}-{random.Next(1_000_000)}";
    private (string Id, ProducerIdentity Producer)? _transactional;
    private int _inits;
    private int _records;

    public RegionClient Client { get; } = new(region);

    public History History => history;

    /// <summary>Takes some steps. Returns false if a topic has refused a record as read-only.</summary>
    public async Task<bool> WorkAsync(int steps)
    {
        try
        {
            for (int i = 0; i < steps; i++)
            {
                await (random.Next(4) switch { 0 => TransactAsync(), 1 => AppendAsync(random.Pick([.. history.Logs.Keys])), _ => ProcessAsync() });
                await region.World.Kernel.DelayAsync(TimeSpan.FromMilliseconds(random.Next(random.Chance(0.7) ? 60 : 900)));
            }
            return true;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicReadOnly)
        {
            return false;
        }
    }

    public async Task<long> AppendAsync(NamedPartition partition, Entry? entry = null)
    {
        Entry[] entries = entry is null ? Make(partition) : [entry];
        long offset = await Client.AppendAsync(partition, entries);
        region.World.Kernel.Trace.Add(_id, $"has written offset {offset} of {partition}");
        history.Add(partition, offset, entries);
        return offset + entries.Length - 1;
    }

    /// <summary>Writes an input and its output, and then commits the input.</summary>
    public async Task ProcessAsync()
    {
        long position = await AppendAsync(History.Input) + 1;
        history.Outputs[position] = await AppendAsync(History.Output);
        await Client.CommitAsync(History.Group, History.Input, position);
        history.Position = position;
    }

    private Entry[] Make(NamedPartition partition) =>
    [
        .. Enumerable.Range(0, random.Between(1, 3)).Select(
            _ => new Entry($"key{random.Next(5)}", partition == History.Output && random.Chance(0.2) ? null : $"{_id}.{_records++}")),
    ];

    private async Task TransactAsync()
    {
        // Each attempt has its own id, because one that arrives late would fence its successor.
        (string id, ProducerIdentity producer) = _transactional ??= await region.CallAsync(async b =>
        {
            string next = $"{_id}-{_inits++}";
            return (next, await b.Transactions.InitAsync(next, TimeSpan.FromMinutes(15), null, default));
        });
        NamedPartition[] partitions = [History.Input, History.Output];
        await region.DoAsync(b => b.Transactions.AddPartitionsAsync(id, producer, Array.ConvertAll(partitions, p => p.In(b)), default));
        List<(NamedPartition Partition, long Offset, Entry[] Entries)> written = [];
        bool commits = false;
        try
        {
            foreach (NamedPartition partition in partitions)
            {
                Entry[] entries = Make(partition);
                written.Add((partition, await Client.AppendAsync(partition, entries, producer, 0, id), entries));
            }
            await region.World.Kernel.DelayAsync(TimeSpan.FromMilliseconds(random.Next(random.Chance(0.7) ? 50 : 1500)));
            commits = random.Chance(0.6);
        }
        finally
        {
            region.World.Kernel.Trace.Add(_id, $"{(commits ? "commits" : "aborts")} the offsets {string.Join(", ", written.Select(w => w.Offset))}");
            written.Where(_ => commits).ToList().ForEach(w => history.Add(w.Partition, w.Offset, w.Entries));
            _transactional = (id, await region.CallAsync(b => b.Transactions.EndAsync(id, producer, commits, bumpsEpoch: true, default)));
        }
    }
}
