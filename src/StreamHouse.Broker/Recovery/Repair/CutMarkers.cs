using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Reading;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Recovery.Repair;

/// <summary>
/// The leader's part of a cut: it ends each open transaction of a partition, because no coordinator knows them any more. Appends wait until the
/// metadata says that the cut is over. Otherwise the next leader would abort new transactions. Thread-safe.
/// </summary>
internal sealed class CutMarkers(BrokerPorts ports, TieredReader tiered)
{
    private const int AttemptsPerReport = 30;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = ports.Loggers.CreateLogger<CutMarkers>();

    /// <summary>Finishes the cut of a writer that <see cref="PartitionWriter.BeginCut"/> holds. It retries while the writer is open.</summary>
    public void Start(PartitionWriter partition, IReadOnlyList<CommitVerdict> verdicts) => _ = RunAsync(partition, verdicts);

    // Never fails.
    private async Task RunAsync(PartitionWriter partition, IReadOnlyList<CommitVerdict> verdicts)
    {
        for (int attempt = 1; partition.IsOpen; attempt++)
        {
            try
            {
                await FinishAsync(partition, verdicts);
                return;
            }
            catch (Exception e)
            {
                if (attempt % AttemptsPerReport == 2)
                {
                    Log.CutRetries(_logger, partition.Topic, partition.Partition.Partition, e.Message);
                }
            }
            await Task.Delay(RetryDelay, ports.Clock);
        }
    }

    private async Task FinishAsync(PartitionWriter partition, IReadOnlyList<CommitVerdict> verdicts)
    {
        await WriteMarkersAsync(partition, verdicts);
        if (await ports.Metadata.FinishCutAsync(new HeldLease(partition.Partition, partition.Epoch), partition.Holder, CancellationToken.None))
        {
            partition.EndCut();
        }
        else
        {
            partition.Close(BrokerErrorCode.Fenced, "The lease of this partition is lost. Retry with its new leader.");
        }
    }

    private async Task WriteMarkersAsync(PartitionWriter partition, IReadOnlyList<CommitVerdict> verdicts)
    {
        await partition.EnsureProducersLoadedAsync(CancellationToken.None);
        foreach ((OpenTransaction open, int ended) in partition.ListOpenTransactions())
        {
            CommitVerdict verdict = verdicts.LastOrDefault(v => v.ProducerId == open.ProducerId);
            bool commits = await IsDecidedAsync(partition, open, ended, verdict);
            partition.AppendCutMarker(new TransactionMarker(open.ProducerId, open.Epoch, commits, Math.Max(verdict.Number, ended + 1)));
            if (!commits)
            {
                Log.Aborted(_logger, open.ProducerId, open.FirstOffset, partition.Topic, partition.Partition.Partition);
            }
        }
        await partition.WaitForDurableAsync();
    }

    // Whether the open transaction is the verdict's own. If the log has the verdict's marker, it is a later one.
    private async Task<bool> IsDecidedAsync(PartitionWriter partition, OpenTransaction open, int ended, CommitVerdict verdict)
    {
        if (verdict.Number <= ended || open.Epoch != verdict.Epoch)
        {
            return false;
        }
        if (verdict.CopiedEnd < 0)
        {
            return verdict.Number == ended + 1;
        }

        // The partition may have forgotten the producer, and the marker with it. A later transaction then continues the producer's sequences.
        return ended > 0 || open.FirstOffset < verdict.CopiedEnd || await HasFirstSequenceAsync(partition, open.FirstOffset);
    }

    private async Task<bool> HasFirstSequenceAsync(PartitionWriter partition, long offset)
    {
        FetchPartition wanted = new(partition.Partition, offset, 1);
        PartitionFetch fetch = await ObjectRounds.ReadOneAsync(tiered, partition, wanted, ports.Clock, CancellationToken.None);
        using FetchResult read = new([fetch]);
        if (fetch.Bytes == 0)
        {
            // Records that are deleted or damaged prove nothing.
            return fetch.Error is BrokerErrorCode.None or BrokerErrorCode.OffsetOutOfRange or BrokerErrorCode.DataDamaged ? false
                : throw new BrokerException(fetch.Error, fetch.Message ?? "The first batch of a transaction cannot be read.");
        }
        byte[] batch = [.. fetch.Slices.SelectMany(slice => slice.Span.ToArray())];
        return new RecordBatchView(batch).BaseSequence == 0;
    }
}
