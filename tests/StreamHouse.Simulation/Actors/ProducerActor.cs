using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;

namespace StreamHouse.Simulation.Actors;

/// <summary>Behaviour of a producer.</summary>
internal sealed record ProducerPlan
{
    /// <summary>Whether it uses sequences and resends batches that were not acknowledged. A plain producer sends everything once.</summary>
    public bool Idempotent { get; init; } = true;

    /// <summary>
    /// When the server acknowledges. Without <see cref="StreamHouse.Contracts.Partitions.Acks.All"/> the producer sends everything once, and a crash may lose it.
    /// </summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>Whether it sends half of its batches with acks=all instead of <see cref="Acks"/>. All of them must stay in order.</summary>
    public bool MixesAcks { get; init; }

    /// <summary>Whether only durable batches may be acknowledged, whatever <see cref="Acks"/> is.</summary>
    public bool NeedsDurable { get; init; }

    /// <summary>The client that an idempotent producer behaves like. Null for a random one.</summary>
    public ProducerClient? Client { get; init; }

    public int InFlightMax { get; init; } = 5;

    /// <summary>Longest time between two batches of one flight. The server may change its mind meanwhile.</summary>
    public TimeSpan Spread { get; init; }

    public int RecordsMax { get; init; } = 4;

    public int PaddingMax { get; init; } = 200;

    public (TimeSpan First, TimeSpan Last) Pause { get; init; } = (TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(3));

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Whether partitions move only by hand-overs. Then a server may refuse a batch only if another one already leads the partition.
    /// </summary>
    public bool IsSheltered { get; init; }
}

/// <summary>
/// A producer for one partition with several batches in flight, in order. An idempotent one resends its batches in order, with the same sequences,
/// until each is acknowledged. An unacknowledged batch of a plain one may be in the log once or not at all.
/// </summary>
internal sealed class ProducerActor(SimWorld world, LogModel model, string name, TopicPartition partition, ProducerPlan plan) : Actor(world, name)
{
    private readonly List<Sent> _open = [];
    private long _nextRecord;
    private int _nextBatch;
    private ProducerSequences _identity = null!;
    private SimConnection? _ordered;
    private List<ulong> _order = [];
    private bool _unknown;
    private long _epoch;

    /// <summary>Number of acknowledged batches.</summary>
    public int Acknowledged { get; private set; }

    // Number of batches since the oldest open one, including acknowledged ones. A log recognizes only a producer's last five batches, so a batch
    // whose response was lost must not fall further behind.
    private int Span => _open.Count == 0 ? 0 : _nextBatch - _open[0].Number;

    // A producer to a topic that is being deleted continues until it learns of the deletion.
    private bool IsGone => model[partition].Deleted && (_unknown || Finishing);

    protected override async Task RunAsync()
    {
        _identity = new ProducerSequences(Name, plan.Client ?? Random.Pick(Enum.GetValues<ProducerClient>()));
        int inFlightMax = plan.InFlightMax;
        if (plan.Idempotent)
        {
            inFlightMax = _identity.InFlightMax(inFlightMax);
            await FindIdentityAsync();
        }
        while ((!Finishing || _open.Count > 0) && !IsGone)
        {
            int more = Finishing ? 0 : Random.Between(1, inFlightMax) - Span;
            for (int i = 0; i < more; i++)
            {
                Make();
            }
            if (!await SendAllAsync())
            {
                await Link.AfterFailureAsync();
            }
            if (!plan.Idempotent)
            {
                GiveUp();
            }
            _identity.Renew([.. _open.Select(s => s.Batch)], (i, renewed) => _open[i].Batch = renewed);
            if (!Finishing)
            {
                await PauseAsync(plan.Pause.First, plan.Pause.Last);
            }
        }
        GiveUp();
    }

    private async Task FindIdentityAsync()
    {
        while (_identity.Id < 0)
        {
            try
            {
                _identity.Id = await Link.Connection.CallAsync(b => b.Partitions.NewProducerIdAsync(CancellationToken.None), plan.Timeout);
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                await Link.AfterFailureAsync();
            }
        }
    }

    private void Make()
    {
        int count = Random.Between(1, plan.RecordsMax);
        MadeBatch batch = RecordMaker.Make(
            Name, ref _nextRecord, count, plan.PaddingMax, Process.Clock.GetUtcNow().ToUnixTimeMilliseconds(), Random,
            _identity.Id, _identity.NextSequence, _identity.Epoch);
        _identity.NextSequence += count;
        model.Made.UnionWith(batch.Hashes);
        _open.Add(new Sent(_nextBatch++, batch, World.Kernel.Now, plan.MixesAcks && Random.Chance(0.5) ? Acks.All : plan.Acks));
    }

    // Sends all batches, then handles the responses in order. After an error, real clients send no more until nothing is in flight. Then they send
    // everything again in order.
    private async Task<bool> SendAllAsync()
    {
        SimConnection connection = Link.Connection;
        if (plan.Acks != Acks.All)
        {
            NoteOrder(connection);
        }
        List<(Sent Sent, Task<AppendResult> Answer)> waiting = new(_open.Count);
        foreach (Sent sent in _open)
        {
            if (plan.Spread > TimeSpan.Zero && waiting.Count > 0)
            {
                await PauseAsync(TimeSpan.Zero, plan.Spread);
                if (waiting.Exists(w => w.Answer.IsCompleted && (w.Answer.IsFaulted || w.Answer.Result.Error != BrokerErrorCode.None)))
                {
                    break;
                }
            }
            byte[] batch = sent.Batch.Bytes;
            waiting.Add((sent, connection.CallAsync(b => Requests.AppendAsync(b, partition, batch, sent.Acks), plan.Timeout, repeatable: plan.Idempotent)));
        }
        if (plan.Acks == Acks.None)
        {
            // Without waiting for acknowledgements, only the log shows what became of the batches.
            return true;
        }
        bool succeeded = true;
        foreach ((Sent sent, Task<AppendResult> answer) in waiting)
        {
            succeeded &= await TryFinishAsync(sent, answer);
        }
        return succeeded;
    }

    private async Task<bool> TryFinishAsync(Sent sent, Task<AppendResult> answer)
    {
        try
        {
            AppendResult result = await answer;
            if (result.Error == BrokerErrorCode.None)
            {
                Acknowledge(sent, result);
                return true;
            }
            World.Kernel.Trace.Add(Name, $"batch {sent.Batch.Sequence} refused: {result.Error}");
            _unknown |= result.Error == BrokerErrorCode.UnknownTopic && model[partition].Deleted;

            if (result.Error == BrokerErrorCode.OutOfOrderSequence)
            {
                _identity.OutOfOrder(sent.Batch, isOldest: sent == _open[0]);
            }
            if (result.Error == BrokerErrorCode.TimedOut)
            {
                _identity.MayBeStored(sent.Batch);
            }
            else if (!plan.Idempotent && result.Error != BrokerErrorCode.UnknownTopic)
            {
                Array.ForEach(sent.Batch.Hashes, record => model[partition].Refuse(record, Name));
            }
            if (plan.IsSheltered)
            {
                ThrowIfNotMoved(result);
            }
            if (!result.Error.IsRetriable() && result.Error != BrokerErrorCode.OutOfOrderSequence && !Link.MayBeUnknown(result.Error, model[partition]))
            {
                throw new InvariantException($"{Name} was refused with {result.Error} by {partition}: {result.Message}");
            }
        }
        catch (Exception e) when (ClientLink.IsFailure(e))
        {
            _identity.MayBeStored(sent.Batch);
            World.Kernel.Trace.Add(Name, $"batch {sent.Batch.Sequence}: {e.Message}");
        }
        return false;
    }

    private void ThrowIfNotMoved(in AppendResult result)
    {
        // Kafka clients get the same error for both.
        if (result.Error is not (BrokerErrorCode.NotLeader or BrokerErrorCode.ShuttingDown))
        {
            throw new InvariantException($"{Name} was refused with {result.Error} although {partition} only moves: {result.Message}");
        }
        if (_epoch > 0 && World.Database.Run(World.Kernel.World, "look", s => s.ReadLeasesAsync([partition], CancellationToken.None), null)[0] is { } lease
            && lease.Epoch == _epoch && lease.Holder is null)
        {
            throw new InvariantException($"{Name} was sent away from {partition} before another process leads it.");
        }
    }

    private void Acknowledge(Sent sent, in AppendResult result)
    {
        _epoch = result.LeaderEpoch;
        World.Kernel.Trace.Add(Name, $"batch {sent.Batch.Sequence} acknowledged at {result.BaseOffset}, epoch {result.LeaderEpoch}");
        PartitionModel log = model[partition];
        if (sent.Acks != Acks.All && result.Durability == AckDurability.Eventual)
        {
            if (plan.NeedsDurable)
            {
                throw new InvariantException($"{Name} got an acknowledgement from {partition} for a batch that is not durable.");
            }

            // The batch has only been sequenced. It may still be lost, and readers see it later.
            log.Weak.Add(new WeakAppend(sent.Batch.Hashes, result.LeaderEpoch, result.BaseOffset));
            log.Appends.Add(new AppendOperation(sent.Batch.Hashes[0], sent.Batch.Hashes.Length, sent.Began, null, -1));
            _open.Remove(sent);
            Acknowledged++;
            return;
        }
        for (int i = 0; i < sent.Batch.Hashes.Length; i++)
        {
            log.Learn(result.BaseOffset + i, sent.Batch.Hashes[i], acknowledged: true, Name);
        }
        log.Appends.Add(new AppendOperation(sent.Batch.Hashes[0], sent.Batch.Hashes.Length, sent.Began, World.Kernel.Now, result.BaseOffset));
        _identity.Succeeded(sent.Batch);
        if (_identity.AcknowledgesEarlier && plan.Idempotent)
        {
            AcknowledgeBefore(sent);
        }
        _open.Remove(sent);
        Link.Succeeded();
        Acknowledged++;
    }

    private void AcknowledgeBefore(Sent sent)
    {
        for (; _open[0] != sent; _open.RemoveAt(0), Acknowledged++)
        {
            Sent earlier = _open[0];
            World.Kernel.Trace.Add(Name, $"batch {earlier.Batch.Sequence} counts as acknowledged");
            model[partition].Promised.AddRange(earlier.Batch.Hashes);
            model[partition].Appends.Add(new AppendOperation(earlier.Batch.Hashes[0], earlier.Batch.Hashes.Length, earlier.Began, null, -1));
        }
    }

    // Requests of one connection arrive in the order in which they were sent.
    private void NoteOrder(SimConnection connection)
    {
        if (connection != _ordered)
        {
            _ordered = connection;
            model[partition].Orders.Add(_order = []);
        }
        foreach (Sent sent in _open)
        {
            _order.AddRange(sent.Batch.Hashes);
        }
    }

    // An unacknowledged batch stays open for ever: it may be in the log, or arrive later.
    private void GiveUp()
    {
        foreach (Sent sent in _open)
        {
            model[partition].Appends.Add(new AppendOperation(sent.Batch.Hashes[0], sent.Batch.Hashes.Length, sent.Began, null, -1));
        }
        _open.Clear();
    }

    private sealed class Sent(int number, MadeBatch batch, TimeSpan began, Acks acks)
    {
        public int Number => number;

        public Acks Acks => acks;

        public MadeBatch Batch { get; set; } = batch;

        public TimeSpan Began => began;
    }
}
