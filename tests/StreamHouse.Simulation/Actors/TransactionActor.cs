using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Actors;

/// <summary>
/// A transactional producer. It writes to several partitions and commits an offset. Then it commits, aborts, or dies. After a failure it usually
/// retries, and sometimes dies. A producer that dies starts again without its state.
/// </summary>
/// <param name="nextId">Returns the transactional id for a start. Two actors with the same id fence each other.</param>
internal sealed class TransactionActor(SimWorld world, TransactionModel model, string name, TopicDescription topic, Func<string> nextId)
    : Actor(world, name)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, ClientLink> _links = [];
    private readonly Dictionary<TopicPartition, int> _sequences = [];
    private string _id = "";
    private ProducerIdentity _producer;
    private bool _bumpsEpoch;
    private bool _hasLostCall;
    private long _nextRecord;

    public TimeSpan TransactionTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The pause between two transactions.</summary>
    public (TimeSpan First, TimeSpan Last) Pause { get; init; } = (TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(2));

    /// <summary>The probability that it dies after a failed call.</summary>
    public double DeathAfterFailure { get; init; } = 0.3;

    /// <summary>Called in a server that begins to end a transaction.</summary>
    public Action<LocalBroker>? Ending { get; set; }

    /// <summary>The transactional ids that it has used.</summary>
    public HashSet<string> Ids { get; } = [];

    private TopicPartition Input => new(topic.Id, 0);

    protected override async Task RunAsync()
    {
        while (!Finishing)
        {
            try
            {
                await StartAsync();

                // Without a new epoch for each transaction, a lost request could reach the next one. That is a flaw of Kafka's first protocol.
                while (!Finishing && (_bumpsEpoch || !_hasLostCall) && await TryTransactAsync())
                {
                    await PauseAsync(Pause.First, Pause.Last);
                }
            }
            catch (Exception e) when (ClientLink.IsFailure(e) || e is BrokerException { Code: var code } && EndsProducer(code))
            {
                World.Kernel.Trace.Add(Name, $"gives up: {e.Message}");
            }
            await PauseAsync(Pause.First, Pause.Last);
        }
    }

    private static bool EndsProducer(BrokerErrorCode code) => code is BrokerErrorCode.ProducerFenced or BrokerErrorCode.InvalidProducerEpoch
        or BrokerErrorCode.InvalidTransactionState or BrokerErrorCode.UnknownProducer;

    private async Task StartAsync()
    {
        string id = _id = nextId();
        Ids.Add(id);
        _bumpsEpoch = Random.Chance(0.4);
        long settled = model.Newest;
        _producer = await CallAsync("coordinator", b => b.Transactions.InitAsync(id, TransactionTimeout, null, CancellationToken.None));
        _sequences.Clear();
        _hasLostCall = false;
        StableOffsets stable = await CallAsync("group", b => b.Transactions.FetchStableOffsetsAsync(id, null, CancellationToken.None));
        if (stable.Unstable.Count == 0)
        {
            model.ReadOffset(id, settled, stable.Offsets is [var offset] ? offset.Offset : 0);
        }
    }

    // Returns false if the producer dies.
    private async Task<bool> TryTransactAsync()
    {
        (string id, ProducerIdentity producer, bool bumpsEpoch) = (_id, _producer, _bumpsEpoch);
        SimulatedTransaction transaction = model.Begin(id);
        HashSet<TopicPartition> added = [];
        for (int batches = Random.Between(1, 5); batches > 0; batches--)
        {
            TopicPartition partition = new(topic.Id, Random.Next(topic.Partitions));
            if (!bumpsEpoch && added.Add(partition))
            {
                await CallAsync("coordinator", async b =>
                {
                    await b.Transactions.AddPartitionsAsync(id, producer, [partition], CancellationToken.None);
                    return true;
                });
            }
            await SendAsync(transaction, partition);
            await PauseAsync(TimeSpan.Zero, TimeSpan.FromMilliseconds(500));
        }
        if (Random.Chance(0.7))
        {
            transaction.HasOffset = true;
            TransactionalCommit commit = new(id, producer, id, null, [new OffsetCommit(Input, transaction.Serial)]);
            await CallAsync("group", async b => Demand((await b.Transactions.CommitOffsetsAsync(commit, CancellationToken.None))[0], "The offset."));
        }
        if (Random.Chance(0.08))
        {
            return false;
        }
        bool commits = transaction.MayCommit = Random.Chance(0.7);
        _producer = await CallAsync("coordinator", b =>
        {
            Ending?.Invoke(b);
            return b.Transactions.EndAsync(id, producer, commits, bumpsEpoch, CancellationToken.None);
        });
        transaction.IsCommitted = commits;
        if (_producer != producer)
        {
            _sequences.Clear();
        }
        else if (Random.Chance(0.05) && await HasAllMarkersAsync(id))
        {
            // A faulty client sends a batch without a transaction. No later commit may take it along.
            await SendAsync(model.Begin(id), Input);
        }
        return true;
    }

    // A partition that still waits for its marker cannot tell a stray batch from one of the ended transaction. Kafka's first protocol has that flaw too.
    private async Task<bool> HasAllMarkersAsync(string id) => await World.Database.Store.FindTransactionAsync("", id, CancellationToken.None)
        is not { State: TransactionState.PrepareCommit or TransactionState.PrepareAbort };

    private async Task SendAsync(SimulatedTransaction transaction, TopicPartition partition)
    {
        MadeBatch batch = RecordMaker.Make(
            Name, ref _nextRecord, Random.Between(1, 3), 100, Process.Clock.GetUtcNow().ToUnixTimeMilliseconds(), Random, _producer.Id,
            _sequences.GetValueOrDefault(partition), _producer.Epoch, isTransactional: true);
        model.Send(transaction, partition, batch.Hashes);
        TransactionClaim claim = new(_id, _bumpsEpoch);
        await CallAsync($"partition {partition.Partition}", async b =>
        {
            AppendResult result = await Requests.AppendAsync(b, partition, batch.Bytes, Acks.All, claim);
            return Demand(result.Error, result.Message);
        });
        _sequences[partition] = batch.NextSequence;
    }

    private static bool Demand(BrokerErrorCode error, string? message) => error == BrokerErrorCode.None ? true : throw new BrokerException(error, message!);

    // Each kind of call has its own connection, which stays with the server that has answered.
    private async Task<T> CallAsync<T>(string kind, Func<LocalBroker, Task<T>> call)
    {
        ClientLink link = _links.TryGetValue(kind, out ClientLink? known) ? known : _links[kind] = new ClientLink(World, Process);
        while (true)
        {
            try
            {
                T result = await link.Connection.CallAsync(call, CallTimeout);
                link.Succeeded();
                return result;
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                bool isLost = e is not BrokerException { Code: BrokerErrorCode.NotLeader or BrokerErrorCode.ConcurrentTransactions };
                _hasLostCall |= isLost;
                await link.AfterFailureAsync();
                if (isLost && Random.Chance(DeathAfterFailure))
                {
                    throw;
                }
            }
        }
    }
}
