using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Applies the requests of producers to their rows. Each request reads or guesses the row, and stores the next one. It starts again if another process was
/// faster. A repeated request has no further effect, so a lost response does no harm. <see cref="ITransactionCoordinator"/> describes the parameters.
/// </summary>
internal sealed class ProducerRequests(
    TransactionServices services, TransactionRows rows, MarkerWriter markers, Func<CancellationToken, Task<long>> newProducerId)
{
    public async Task<ProducerIdentity> InitAsync(string id, TimeSpan timeout, ProducerIdentity? present, CancellationToken ct)
    {
        while (true)
        {
            if (await rows.FindInTimeAsync(id, ct) is not { } row)
            {
                StoredTransaction added = new(id, new ProducerIdentity(await newProducerId(ct), 0), timeout, services.Clock.GetUtcNow())
                {
                    Previous = present,
                };
                if (await rows.TryAddAsync(added, ct))
                {
                    return added.Producer;
                }
            }
            else if (present is { } caller && !row.IsHeldBy(caller) && row.Previous != caller)
            {
                throw Transitions.Fenced();
            }
            else if (row.State == TransactionState.Ongoing)
            {
                await rows.TryEndAsync(row, Fence(row.Decide(commits: false, services.Latch), present), TransactionOutcome.Fenced, ct);
            }
            else
            {
                StoredTransaction finished = await rows.FinishAsync(row, ct);
                StoredTransaction next = present is not null && row.Previous == present ? finished : Fence(finished, present);
                next = await RenewIfExhaustedAsync(next with { State = TransactionState.Empty, Timeout = timeout, StartedAt = null }, ct);
                if (await rows.TryChangeAsync(row, next, ct))
                {
                    return next.Producer;
                }
            }
        }
    }

    /// <summary>Returns the number of the open transaction. See also <see cref="StoredTransaction.IsImplicit"/>.</summary>
    public async Task<int> AddAsync(
        string id, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, bool isImplicit, CancellationToken ct)
    {
        for (StoredTransaction? guess = GuessForAdding(id, producer, partitions); ; guess = null)
        {
            StoredTransaction row = guess ?? Held(await rows.FindInTimeAsync(id, ct), producer);
            StoredTransaction open = row.State != TransactionState.Ongoing
                ? (await rows.FinishAsync(row, ct)).Begin(services.Clock.GetUtcNow(), isImplicit)
                : row.IsImplicit && !isImplicit ? row with { IsImplicit = false } : row;
            StoredTransaction next = open.Add(partitions, services.Options.PartitionsMax, services.Latch);
            if (ReferenceEquals(next, row) ? guess is null : await rows.TryChangeAsync(row, next, ct))
            {
                return next.Number;
            }
        }
    }

    /// <summary>Returns the producer's open transaction. It changes nothing.</summary>
    public async Task<StoredTransaction> FindOpenAsync(string id, ProducerIdentity producer, CancellationToken ct) =>
        Held(await rows.FindAsync(id, ct), producer) is { State: TransactionState.Ongoing } open ? open : throw NotOpen();

    public async Task<ProducerIdentity> EndAsync(string id, ProducerIdentity producer, bool commits, bool bumpsEpoch, CancellationToken ct)
    {
        for (StoredTransaction? guess = rows.Guess(id, producer); ; guess = null)
        {
            StoredTransaction? found = guess is { State: TransactionState.Ongoing } ? guess : await rows.FindInTimeAsync(id, ct);
            bool isBumped = bumpsEpoch && found is { State: not TransactionState.Empty } && found.Previous == producer;
            StoredTransaction row = isBumped ? found! : Held(found, producer);
            StoredTransaction? ended = row;
            if (row.State == TransactionState.Ongoing)
            {
                ended = bumpsEpoch ? row.Decide(commits, services.Latch).Bump(mayContinue: true) : row.Decide(commits, services.Latch);
                ended = await rows.TryEndAsync(row, ended, commits ? TransactionOutcome.Committed : TransactionOutcome.Aborted, ct) ? ended : null;
            }
            else if (bumpsEpoch && !isBumped)
            {
                // The producer cannot know whether its first batch has begun a transaction. So it may abort without one.
                ended = commits ? throw NotOpen() : (await rows.FinishAsync(row, ct) with { State = TransactionState.CompleteAbort }).Bump(true);
                ended = await rows.TryChangeAsync(row, ended, ct) ? ended : null;
            }
            else if (row.State == TransactionState.Empty || row.IsCommitted != commits)
            {
                throw isBumped && commits ? row.Refuse(producer) : NotOpen();
            }
            else if (row.Producer.Epoch == Transitions.LastEpoch)
            {
                ended = await RenewIfExhaustedAsync(await rows.FinishAsync(row, ct), ct);
                ended = await rows.TryChangeAsync(row, ended, ct) ? ended : null;
            }

            // With the last epoch, the next round gives the producer a new id.
            if (ended is { Producer.Epoch: not Transitions.LastEpoch })
            {
                await markers.TryFinishAsync(ended, ct);
                return ended.Producer;
            }
        }
    }

    // A guess must cause neither a refusal nor a marker.
    private StoredTransaction? GuessForAdding(string id, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions) =>
        rows.Guess(id, producer) is { } row && !row.IsExhausted() && (!row.IsDecided || markers.HasFinished(row))
        && row.Partitions.Count + partitions.Count <= services.Options.PartitionsMax ? row : null;

    private static StoredTransaction Held(StoredTransaction? row, ProducerIdentity caller) =>
        row is not null && row.IsHeldBy(caller) ? row : throw row.Refuse(caller);

    private static BrokerException NotOpen() => new(
        BrokerErrorCode.InvalidTransactionState, "The producer has no open transaction. It has not begun one, or has ended it already.");

    private static StoredTransaction Fence(StoredTransaction row, ProducerIdentity? present) => row.Bump(mayContinue: present is not null);

    private async Task<StoredTransaction> RenewIfExhaustedAsync(StoredTransaction row, CancellationToken ct) =>
        row.IsExhausted() ? row.Renew(await newProducerId(ct)) : row;
}
