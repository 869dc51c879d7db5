using System.Globalization;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Aborts transactions for operators, who know only the producer and a partition. The abort is first stored in a row, like any other. So it cannot
/// cross a commit, and the scan writes the missing markers after a crash.
/// </summary>
internal sealed class OperatorAborts(
    TransactionServices services, TransactionRows rows, MarkerWriter markers, OpenPartitions openPartitions,
    Func<CancellationToken, Task<long>> newProducerId)
{
    private const string ForgottenIdPrefix = "aborted-by-operator-";

    /// <summary>See <see cref="ITransactionCoordinator.AbortAsync"/>.</summary>
    public async Task AbortAsync(ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        // Each round changes the row only if it is still the one that the round has read first.
        while (true)
        {
            StoredTransaction? row = await FindAsync(producer.Id, ct);
            if (row is { IsDecided: true })
            {
                await rows.TryChangeAsync(row, await rows.FinishAsync(row, ct), ct);
                continue;
            }
            // A transaction with only offsets has no partition to name.
            bool isCovered = row is { State: TransactionState.Ongoing }
                && (row.Partitions.Intersect(partitions).Any() || row.Partitions.Count + partitions.Count == 0);
            if (isCovered && row!.Producer == producer)
            {
                if (await TryStoreAsync(row, row.Decide(commits: false, services.Latch).Bump(mayContinue: true), ct))
                {
                    return;
                }
                continue;
            }
            Dictionary<TopicPartition, short> open = await openPartitions.FindAsync(producer.Id, ct);
            short[] epochs = [.. partitions.Where(open.ContainsKey).Select(p => open[p])];
            if (!epochs.Contains(producer.Epoch))
            {
                ThrowUnlessAborted(row, producer, hasOtherEpoch: isCovered || epochs.Length > 0);
                return;
            }
            if (await TryAbortForgottenAsync(row, producer, open.Keys, ct))
            {
                return;
            }
        }
    }

    private static void ThrowUnlessAborted(StoredTransaction? row, ProducerIdentity producer, bool hasOtherEpoch)
    {
        if (hasOtherEpoch)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidProducerEpoch, $"The open transaction of producer {producer.Id} does not have the epoch {producer.Epoch}.");
        }
        if (row?.State != TransactionState.CompleteAbort)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidTransactionState, $"Producer {producer.Id} has no open transaction in the partition. It may have committed.");
        }
    }

    // The lists have no partitions. Most transactions are among the few unfinished ones.
    private async Task<StoredTransaction?> FindAsync(long producerId, CancellationToken ct)
    {
        StoredTransaction? listed = (await rows.ListAsync(onlyUnfinished: true, ct)).FirstOrDefault(row => row.Producer.Id == producerId)
            ?? (await rows.ListAsync(onlyUnfinished: false, ct)).FirstOrDefault(row => row.Producer.Id == producerId);
        return listed is not null && await rows.FindAsync(listed.Id, ct) is { } found && found.Producer.Id == producerId ? found : null;
    }

    // No row knows the transaction, for example because the metadata was restored. Its number is unknown, so the markers take the highest one. That
    // uses up the producer id. If no transactional id has this producer id, a new row keeps the abort.
    private async Task<bool> TryAbortForgottenAsync(
        StoredTransaction? row, ProducerIdentity producer, IReadOnlyCollection<TopicPartition> open, CancellationToken ct)
    {
        DateTimeOffset now = services.Clock.GetUtcNow();
        StoredTransaction holder = row ?? new StoredTransaction(
            ForgottenIdPrefix + (await newProducerId(ct)).ToString(CultureInfo.InvariantCulture), producer, TimeSpan.Zero, now);
        StoredTransaction aborted = (holder with
        {
            Producer = producer with { Epoch = Math.Max(producer.Epoch, holder.Producer.Epoch) },
            State = TransactionState.PrepareAbort,
            Number = int.MaxValue,
            StartedAt = holder.StartedAt ?? now,
            Partitions = [.. holder.Partitions.Union(open)],
        }).Bump(mayContinue: true);
        return await TryStoreAsync(row, aborted, ct);
    }

    private async Task<bool> TryStoreAsync(StoredTransaction? row, StoredTransaction aborted, CancellationToken ct)
    {
        if (!await (row is null ? rows.TryAddAsync(aborted, ct) : rows.TryEndAsync(row, aborted, TransactionOutcome.Aborted, ct)))
        {
            return false;
        }
        Log.AbortedByOperator(services.Logger, aborted.Id, aborted.Partitions.Count);
        await markers.TryFinishAsync(aborted, ct);
        return true;
    }
}
