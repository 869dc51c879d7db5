using System.Globalization;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Mixed;

namespace StreamHouse.Simulation.Queues;

/// <summary>Writes the records of a queue's topic, one batch at a time. Each batch has its own producer or transaction.</summary>
internal sealed class JobProducer(QueueRun queue)
{
    private const string TransactionalId = "producer";

    /// <summary>Repeats a batch until it is stored, or a split refuses it.</summary>
    public async Task SendAsync(int partition, params Job[] jobs)
    {
        ProducerIdentity producer = new(await queue.AskAsync(b => b.Partitions.NewProducerIdAsync(default)), 0);
        try
        {
            await AppendAsync(partition, jobs, producer, claim: null);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.KeyMoved)
        {
            Mark(jobs, Outcome.Hidden);
        }
    }

    /// <summary>Writes a batch in a transaction. Without a decision, that stays open until its timeout or the next one.</summary>
    public async Task TransactAsync(int partition, Job[] jobs, bool? commits)
    {
        Mark(jobs, Outcome.Hidden);
        try
        {
            ProducerIdentity producer = await queue.AskAsync(b => b.Transactions.InitAsync(TransactionalId, TimeSpan.FromSeconds(3), null, default));
            await AppendAsync(partition, jobs, producer, new(TransactionalId, AddsPartition: true));
            if (commits is { } decision)
            {
                await queue.WaitAsync(0.1);
                Mark(jobs, decision ? Outcome.Unknown : Outcome.Hidden);
                await queue.AskAsync(b => b.Transactions.EndAsync(TransactionalId, producer, decision, true, default));
                Mark(jobs, decision ? Outcome.Committed : Outcome.Hidden);
            }
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.KeyMoved || Writer.EndsTransaction(e.Code))
        {
            queue.Kernel.Trace.Add("producer", $"{e.Message}");
        }
    }

    private static void Mark(Job[] jobs, Outcome outcome) => Array.ForEach(jobs, job => job.Outcome = outcome);

    private async Task AppendAsync(int partition, Job[] jobs, ProducerIdentity producer, TransactionClaim? claim)
    {
        byte[] batch = Encode(
            jobs, new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0, IsTransactional = claim is not null });
        long offset = await queue.AskAsync(async broker =>
        {
            AppendResult result = await Requests.AppendAsync(broker, new(queue.Topic.Id, partition), batch, Acks.All, claim);
            Site.Demand(result.Error, result.Message);
            return result.BaseOffset;
        });
        Array.ForEach(jobs, job => job.Place = (partition, offset++));
        queue.Kernel.Trace.Add("producer", $"has sent {jobs[0]} and {jobs.Length - 1} more");
    }

    private byte[] Encode(Job[] jobs, RecordBatchOptions options)
    {
        using RecordBatchBuilder builder = new();
        DateTimeOffset now = queue.Kernel.World.Clock.GetUtcNow();
        foreach (Job job in jobs)
        {
            string? time = job.BadTime ?? (now + (job.Due - queue.Kernel.Now))?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
            builder.Add(
                now.ToUnixTimeMilliseconds(),
                job.Key is null ? null : Encoding.ASCII.GetBytes(job.Key),
                Encoding.ASCII.GetBytes(job.Number.ToString(CultureInfo.InvariantCulture)),
                time is null ? [] : [RecordHeader.FromText("streamhouse.deliver-at", time)]);
        }
        return builder.Build(options).ToArray();
    }
}
