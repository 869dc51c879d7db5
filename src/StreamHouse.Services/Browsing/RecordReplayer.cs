using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Browsing.Scanning;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Web;
using RecordAddress = StreamHouse.Rpc.V1.RecordAddress;
using ReplayRecordsRequest = StreamHouse.Rpc.V1.ReplayRecordsRequest;
using ReplayRecordsResponse = StreamHouse.Rpc.V1.ReplayRecordsResponse;

namespace StreamHouse.Services.Browsing;

/// <summary>Copies records into a topic with their key, value, headers and time. They never leave the server, so masks do not alter them.</summary>
internal sealed class RecordReplayer(IBroker broker, BrowsingTurns turns, ResponseMemory memory, TimeProvider clock)
{
    private const int CallBytesMax = 8 << 20;

    /// <summary>Copies the records whose target partitions this server can write to.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NotLeader"/> if there are none. Nothing is copied then.</exception>
    public async Task<ReplayRecordsResponse> ReplayAsync(Caller caller, ReplayRecordsRequest request, CancellationToken ct)
    {
        caller.Demand(RightTo.ReplayRecords, request.Topic);
        caller.Demand(RightTo.ReplayIntoTopic, request.Target);
        TopicDescription source = await broker.RequireBrowsedAsync(request.Topic), target = await broker.RequireBrowsedAsync(request.Target);
        source.CheckPositions(request.Positions);
        await caller.Access.Rules.PollAsync(ct);
        CheckMasks(caller.Access.Rules.Current, source.Name, target.Name);
        if (!await caller.WaitForQuotaAsync(QuotaKind.ProducedBytes, TimeSpan.FromSeconds(5), ct))
        {
            throw new BrokerException(BrokerErrorCode.QuotaExceeded, "The quota for producing is used up. Try again later.");
        }

        using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch: false, ct);
        ReplayRecordsResponse outcome = new();
        List<Copy> copies = await ReadAsync(caller, source, target, [.. request.Positions.Distinct()], outcome, ct);
        if (copies.Count > 0)
        {
            caller.Charge(QuotaKind.ProducedBytes, copies.Sum(copy => copy.Batch.Length));
            AuditEvent replay = caller.Admit(caller.Describe(AuditAction.ReplayRecords, target.Name));
            HeldAppends appends = new(new CheckedProduce(broker, caller).To(target.Name, target), Acks.All, clock, ct);
            BrokerErrorCode error = await AppendAsync(appends, copies, outcome);
            await caller.RecordAsync(replay with { Details = $"{outcome.Replayed} of {copies.Count} records from {source.Name}" }, error);
        }
        return outcome;
    }

    // Otherwise a replay into another topic would reveal the masked parts.
    private static void CheckMasks(AccessRules rules, string source, string target)
    {
        if (!RecordRules.MayCopy(rules, source, target))
        {
            throw BrowsingServices.Invalid($"'{source}' has masks. Give '{target}' the same masks and the same schema first.");
        }
    }

    private static void Fail(ReplayRecordsResponse outcome, RecordAddress position, string? problem)
    {
        outcome.Failed.Add(position);
        outcome.Problem = outcome.Problem.Length > 0 ? outcome.Problem : $"Offset {position.Offset} of partition {position.Partition}: {problem}";
    }

    private async Task<List<Copy>> ReadAsync(
        Caller caller, TopicDescription source, TopicDescription target, RecordAddress[] positions, ReplayRecordsResponse outcome, CancellationToken ct)
    {
        using ChunkReader reader = new(broker, caller, source, memory, clock, ct);
        using RecordBatchBuilder builder = new();
        List<Copy> copies = [];
        TopicPartition? elsewhere = null;
        long bytes = 0;
        foreach (IGrouping<int, long> part in positions.GroupBy(p => p.Partition, p => p.Offset))
        {
            SortedSet<long> unseen = [.. part];
            bool isComplete = bytes < CallBytesMax && await reader.ReadAtAsync(part.Key, part, (in Record record) =>
            {
                unseen.Remove(record.Offset);
                RecordAddress position = new() { Partition = part.Key, Offset = record.Offset };
                TopicPartition to = new(
                    target.Id, record.IsKeyNull ? part.Key % target.Partitions
                        : KeyPartitioner.PartitionOf(record.Key.Span, target.Partitions, SplitPlacement.PartitionerOf(target)));
                if (!broker.Server.ForwardsAll && !broker.Partitions.Describe(to).Online)
                {
                    elsewhere ??= to;
                    outcome.Remaining.Add(position);
                    return true;
                }
                builder.Reset();
                builder.Add(record);
                copies.Add(new Copy(position, to, builder.Build(RecordBatchOptions.Default).ToArray()));
                return (bytes += copies[^1].Batch.Length) < CallBytesMax;
            });
            foreach (RecordAddress position in unseen.Select(offset => new RecordAddress { Partition = part.Key, Offset = offset }))
            {
                if (isComplete)
                {
                    Fail(outcome, position, "There is no committed record.");
                }
                else
                {
                    outcome.Remaining.Add(position);
                }
            }
        }
        return copies.Count > 0 || elsewhere is null ? copies : throw new BrokerException(
            BrokerErrorCode.NotLeader, $"Another server leads partition {elsewhere.Value.Partition} of '{target.Name}'.") { Partition = elsewhere };
    }

    // Started appends are awaited even if the client is gone, so that the audit log has their outcome.
    private static async Task<BrokerErrorCode> AppendAsync(HeldAppends appends, List<Copy> copies, ReplayRecordsResponse outcome)
    {
        AppendResult[] results = await Task.WhenAll([.. copies.Select(copy => appends.Append(copy.Target.Partition, copy.Batch))]);
        foreach ((Copy copy, AppendResult result) in copies.Zip(results))
        {
            if (result.Error == BrokerErrorCode.None)
            {
                outcome.Replayed++;
            }
            else
            {
                Fail(outcome, copy.Position, result.Message);
            }
        }
        return outcome.Replayed > 0 ? BrokerErrorCode.None : results[0].Error;
    }

    /// <summary>A record in a batch of its own, so that the target refuses only the records that it cannot take.</summary>
    private sealed record Copy(RecordAddress Position, TopicPartition Target, byte[] Batch);
}
