using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Cluster;

/// <summary>Shows, moves and recovers the replicas of quorum topics.</summary>
internal static class ReplicaEndpoints
{
    private const string Json = "application/json";
    private const string OfPartition = "/cluster/replicas/{topic}/{partition}";

    public static void Map(RouteGroupBuilder api)
    {
        api.MapGet("/cluster/replicas", ListAsync).Needs(RightTo.DescribeReplicas)
            .WithSummary("Lists quorum partitions with their replicas. 'filter' is under-replicated, migrating or offline.").Produces<ReplicaPage>();
        api.MapPut("/cluster/replicas/{topic}", SetFactorAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Changes a topic's replication factor. Does not wait for the moves.").Accepts<TopicFactor>(Json).Produces<TopicFactor>();
        api.MapPut($"{OfPartition}/move", MoveAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Starts to move a partition's replicas to the given agents.")
            .Accepts<ReplicaTarget>(Json).Produces(StatusCodes.Status204NoContent);
        api.MapDelete($"{OfPartition}/move", CancelAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Cancels a partition's move.").Produces(StatusCodes.Status204NoContent);
        api.MapDelete($"{OfPartition}/last-move", RollBackAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Rolls back a partition's last move, finished or not.").Produces(StatusCodes.Status204NoContent);
        api.MapPost($"{OfPartition}/recover", RecoverAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Founds a partition again after the loss of its majority. Acknowledged records can be lost.")
            .Accepts<RecoverPartition>(Json).Produces<RecoveryPlan>();
        api.MapPost("/cluster/elections", ElectAsync).Needs(RightTo.ChangeReplicas)
            .WithSummary("Makes the first replica of each partition its leader.").Accepts<ElectLeaders>(Json).Produces<ElectionList>();
    }

    private static async Task<IResult> ListAsync(
        string? topic, int? partition, string? filter, int? skip, int? limit, HttpContext context, IBroker broker, CancellationToken ct)
    {
        ReplicaFilter only = filter switch
        {
            null => ReplicaFilter.All,
            "under-replicated" => ReplicaFilter.UnderReplicated,
            "migrating" => ReplicaFilter.Migrating,
            "offline" => ReplicaFilter.Offline,
            _ => throw Arguments.Invalid($"'filter' is '{filter}'. It must be under-replicated, migrating or offline."),
        };
        Predicate<string> selects = new CheckedCluster(broker, context.Caller()).Select();
        return ApiJson.Answer(await ReplicaBrowser.ListAsync(broker, ScopeOf(broker, topic, partition), selects, only, Page.Of(skip, limit), ct));
    }

    private static async Task<IResult> SetFactorAsync(string topic, HttpContext context, IBroker broker, CancellationToken ct)
    {
        TopicFactor asked = await JsonBody.ReadAsync<TopicFactor>(context);
        int factor = 0;
        await ChangeAsync(
            context, broker, topic, partition: null,
            async found => factor = await context.Changes().Replicas.SetFactorAsync(found, asked.ReplicationFactor, ct));
        return ApiJson.Answer(new TopicFactor { ReplicationFactor = factor });
    }

    private static async Task<IResult> MoveAsync(string topic, int partition, HttpContext context, IBroker broker, CancellationToken ct)
    {
        ReplicaTarget target = await JsonBody.ReadAsync<ReplicaTarget>(context);
        if (target.Agents.Any(agent => agent is null))
        {
            throw Arguments.Invalid("'agents' must contain names, not null.");
        }
        await ChangeAsync(context, broker, topic, partition, found => context.Changes().Replicas.MoveAsync(found, partition, target.Agents, ct));
        return Results.NoContent();
    }

    private static async Task<IResult> CancelAsync(string topic, int partition, HttpContext context, IBroker broker, CancellationToken ct)
    {
        await ChangeAsync(context, broker, topic, partition, found => context.Changes().Replicas.MoveAsync(found, partition, agents: null, ct));
        return Results.NoContent();
    }

    private static async Task<IResult> RollBackAsync(string topic, int partition, HttpContext context, IBroker broker, CancellationToken ct)
    {
        await ChangeAsync(context, broker, topic, partition, found => context.Changes().Replicas.RollBackAsync(found, partition, ct));
        return Results.NoContent();
    }

    private static async Task<IResult> RecoverAsync(string topic, int partition, HttpContext context, IBroker broker, CancellationToken ct)
    {
        bool dryRun = (await JsonBody.ReadAsync<RecoverPartition>(context)).DryRun;
        PartitionRecovery kept = await context.Changes().Replicas.RecoverAsync(broker.RequireTopic(topic), partition, dryRun, endOffsetMin: 0, ct);
        RecoveryPlan plan = new(!dryRun, kept.TieredEndOffset, kept.EndOffset, kept.Missing, kept.Survivor);
        return ApiJson.Answer(plan);
    }

    private static async Task<IResult> ElectAsync(HttpContext context, IBroker broker, CancellationToken ct)
    {
        ElectLeaders asked = await JsonBody.ReadAsync<ElectLeaders>(context);
        await broker.ReadTopicsAsync();
        IEnumerable<Election> elections = await context.Changes().Replicas.ElectPreferredAsync(ScopeOf(broker, asked.Topic, asked.Partition), ct);
        ElectionList list = new([.. elections.Select(
            e => new ElectionOutcome(e.Partition.Topic, e.Partition.Partition, e.Refusal?.Code.ToString(), e.Refusal?.Message))]);
        return ApiJson.Answer(list);
    }

    // Most of these responses have no body, so the warning is a header.
    private static async Task ChangeAsync(HttpContext context, IBroker broker, string name, int? partition, Func<TopicDescription, Task> change)
    {
        TopicDescription topic = broker.RequireTopic(name);
        if (await FactorWatch.RunAsync(broker, topic, partition, () => change(topic)) is { } warning)
        {
            context.Response.Headers["StreamHouse-Warning"] = warning;
        }
    }

    private static ReplicaScope ScopeOf(IBroker broker, string? topic, int? partition) =>
        new(topic is null ? null : broker.RequireTopic(topic), partition);
}
