using System.Globalization;
using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Simulation.Queues;

/// <summary>One queue with its topic, its dead letters and its audit. Clients reach it through the world's servers.</summary>
internal sealed class QueueRun
{
    public const string Group = "workers";
    public const string TopicName = "jobs";

    private TopicId? _letters;
    private bool _hasDelay;

    public QueueRun(SimRun run)
    {
        (Run, Model) = (run, new(ReadState) { ClocksAgree = () => run.World.ClocksAgree });
        (Client, Producer) = (new(this), new(this));
    }

    public SimRun Run { get; }

    public QueueModel Model { get; }

    public QueueClient Client { get; }

    public JobProducer Producer { get; }

    public SimWorld World => Run.World;

    public SimKernel Kernel => Run.Kernel;

    public TopicDescription Topic { get; private set; } = null!;

    /// <summary>The server that gets all calls. Null for a random one each time.</summary>
    public SimNode? Server { get; set; }

    public Task WaitAsync(double seconds) => Kernel.DelayAsync(TimeSpan.FromSeconds(seconds));

    /// <summary>Creates the topic, and gives the group the model's settings. The queue does not exist yet.</summary>
    public async Task PrepareAsync(int partitions, Durability durability)
    {
        Topic = await AskAsync(b => b.TopicAdmin.CreateAsync(TopicName, partitions, durability, EngineOptions.Topic, default));
        await SetAsync(
            (QueueRules.IsolationName, "read_committed"), (QueueRules.DeliveryLimitName, Model.Limit),
            (QueueRules.BackoffName, Model.Backoff.TotalMilliseconds), (QueueRules.OrderName, Model.OrderedSince is null ? "none" : "key"),
            (QueueRules.DeadLettersName, ""));
    }

    public async Task AddLettersAsync(Durability durability, bool copies)
    {
        TopicConfig config = EngineOptions.Topic.With(QueueRules.TakesDeadLettersName, "true");
        _letters = (await AskAsync(b => b.TopicAdmin.CreateAsync("letters", 1, durability, config, default))).Id;
        Run.Model[new(_letters.Value, 0)].HasRepeats = true;
        await SetAsync((QueueRules.DeadLettersName, "letters"), (QueueRules.CopiesRecordsName, copies ? "true" : "false"));
    }

    public async Task CreateAsync(string start = "earliest")
    {
        // Schedules delay the retention, and with key order they forbid splits. So only the runs that ask for them have them.
        await SetAsync(_hasDelay ? [(QueueRules.StartName, start)] : [(QueueRules.StartName, start), (QueueRules.DelayMaxName, 0)]);
        await AskAsync(b => b.Queues.CreateAsync(Group, Topic.Id, default));
    }

    public Task SetAsync(params (string Name, IConvertible Value)[] settings)
    {
        _hasDelay |= settings.Any(s => s.Name == QueueRules.DelayMaxName);
        return DoAsync(b => b.Cluster.ChangeGroupSettingsAsync(
            Group, settings.ToDictionary(s => s.Name, string? (s) => s.Value.ToString(CultureInfo.InvariantCulture)), default));
    }

    public Task RedriveAsync(int partition, long first, long last)
    {
        Kernel.Trace.Add("operator", $"redrives {partition}/{first} to {last}");
        Model.Redrives.Add((partition, first, last));
        return TryAsync(b => b.Queues.RedriveAsync(Group, new(Topic.Id, partition), first, last, default));
    }

    /// <summary>Calls a server once. Returns the default after a failure that a client would retry.</summary>
    public async Task<T?> TryAsync<T>(Func<LocalBroker, Task<T>> call, TimeSpan wait = default)
    {
        try
        {
            return await CallAsync(call, wait);
        }
        catch (Exception e) when (Site.IsPassing(e))
        {
            return default;
        }
    }

    /// <summary>Calls servers until one responds.</summary>
    public async Task<T> AskAsync<T>(Func<LocalBroker, Task<T>> call)
    {
        for (TimeSpan began = Kernel.Now; ; await WaitAsync(0.02 + Math.Min(1, (Kernel.Now - began).TotalSeconds / 4)))
        {
            try
            {
                return await CallAsync(call, TimeSpan.Zero);
            }
            catch (Exception e) when (Site.IsPassing(e))
            {
                Require(Kernel.Now - began < TimeSpan.FromMinutes(3), $"No progress within three minutes: {e.Message}");
            }
        }
    }

    public Task DoAsync(Func<LocalBroker, Task> call) => AskAsync(async broker =>
    {
        await call(broker);
        return true;
    });

    /// <summary>Waits until the workers have emptied the queue, and checks what has become of each record.</summary>
    public async Task AuditAsync()
    {
        for (TimeSpan began = Kernel.Now; await FindWorkAsync() is { } work; await WaitAsync(0.3 + ((Kernel.Now - began).TotalSeconds / 8)))
        {
            Require(Kernel.Now - began < TimeSpan.FromMinutes(3), $"No progress in a healthy world: the queue still has {work}.");
        }
        List<Job> dead = Model.Jobs.FindAll(Model.IsDead);
        ILookup<Job, int>? letters = _letters is { } topic ? await ReadLettersAsync(new(topic, 0)) : null;
        Model.Audit(dead, letters, [.. (await DescribeAsync()).Partitions.Select(partition => partition.Counts.Expired)]);
    }

    private Task<T> CallAsync<T>(Func<LocalBroker, Task<T>> call, TimeSpan wait) =>
        new SimConnection(World.Network, Kernel.World, Server ?? Run.Random.Pick(World.Servers)).CallAsync(call, wait + TimeSpan.FromSeconds(3));

    private Task<QueueStatus> DescribeAsync() => AskAsync(async broker =>
    {
        await broker.Cluster.ReadAsync(isFresh: true);
        return (await broker.Queues.ListAsync(Group, Topic.Id, default)).Single();
    });

    private async Task<string?> FindWorkAsync()
    {
        // A late redrive can arrive while the status is on its way.
        return FindOpen() ?? ((await DescribeAsync()).Counts is var counts && counts.Lag() > 0 ? $"{counts}" : FindOpen());

        string? FindOpen() => Model.Jobs.FindLast(job => job.IsOwed && Model.IsOpen(job)) is { } open ? $"{open}, {ReadState(open)}" : null;
    }

    private async Task<ILookup<Job, int>> ReadLettersAsync(TopicPartition partition)
    {
        List<(Job? Job, int Count)> letters = [];
        for (long next = 0, end = 1; next < end;)
        {
            long from = next;
            Fetched fetched = await AskAsync(async broker =>
            {
                Fetched read = await Requests.FetchAsync(broker, partition, from, 1 << 20, TimeSpan.Zero, consistency: ReadConsistency.Linearizable);
                Site.Demand(read.Error, read.Message);
                return read;
            });
            end = fetched.HighWatermark;
            foreach (RecordBatchView batch in new RecordBatchWalker(fetched.Batches))
            {
                for (RecordReader reader = new(batch, batch.Payload); reader.MoveNext(); next++)
                {
                    letters.Add(ReadLetter(reader.Current));
                }
            }
        }
        return letters.Where(letter => letter.Job is not null).ToLookup(letter => letter.Job!, letter => letter.Count);
    }

    private (Job?, int) ReadLetter(in Records.Record letter)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in letter.Headers)
        {
            headers.Add(header.ToHeader());
        }
        (int Partition, long Offset) place = (NumberOf("partition"), NumberOf("offset"));
        Job? job = Model.Jobs.Find(job => job.Place == place && job.Outcome != Outcome.Hidden);
        // After a trim, the leader cannot know which offsets had markers or aborted records.
        Require(job is not null || Model.IsTrimmed(place.Partition, place.Offset), $"A letter names {place}, where no committed record is.");
        Require(
            letter.IsValueNull || int.Parse(letter.Value.Span, CultureInfo.InvariantCulture) == job?.Number,
            $"The letter of {job} has another record's value.");
        return (job, NumberOf("delivery.count"));

        int NumberOf(string name) => int.Parse(headers.Single(h => h.Key == $"__dlq.errors.{name}").ValueText!, CultureInfo.InvariantCulture);
    }

    private RangeState ReadState(Job job) => ((SqlMetadataStore)World.Database.Store).Executor.ReadAsync(
        session =>
        {
            (int partition, long offset) = job.Place!.Value;
            (string, object?)[] key = [("@group", Group), ("@topic", Topic.Id.Value), ("@partition", partition)];
            if (!(offset < session.Scalar($"SELECT cursor_offset FROM queue_partitions WHERE {QueueSql.OnePartition}", key)))
            {
                return RangeState.Ready;
            }
            List<QueueRange> ranges = [];
            session.Query($"SELECT page, ranges FROM queue_pages WHERE {QueueSql.OnePartition}", r => new StoredPage(r.Long(0), r.Bytes(1)), key)
                .FindAll(page => page.Number == offset / QueuePage.Offsets).ForEach(page => PageFormat.Read(page, default, ranges));
            return ranges.Find(range => range.First <= offset && offset < range.End).State;
        },
        CancellationToken.None).GetAwaiter().GetResult();
}
