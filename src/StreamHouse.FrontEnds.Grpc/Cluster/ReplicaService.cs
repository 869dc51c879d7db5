using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Serves <c>streamhouse.v1.ReplicaService</c>.</summary>
internal sealed class ReplicaService(IBroker broker) : Rpc.V1.ReplicaService.ReplicaServiceBase
{
    public override async Task<ListReplicasResponse> ListReplicas(ListReplicasRequest request, ServerCallContext context)
    {
        ReplicaFilter filter = Enum.IsDefined(request.Filter)
            ? (ReplicaFilter)request.Filter
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server knows no filter {request.Filter}.");
        return ReplicaMessages.Of(await ReplicaBrowser.ListAsync(
            broker, await ScopeAsync(request.Topic, request.HasPartition ? request.Partition : null), filter,
            Page.Of(request.Skip, request.HasLimit ? request.Limit : null), context.CancellationToken));
    }

    public override async Task<ReplicaMoveResponse> MoveReplicas(MoveReplicasRequest request, ServerCallContext context)
    {
        await Changes(context).MoveAsync(await broker.RequireAsync(request.Topic), request.Partition, request.Agents, context.CancellationToken);
        return new ReplicaMoveResponse();
    }

    public override async Task<ReplicaMoveResponse> CancelMove(UndoMoveRequest request, ServerCallContext context)
    {
        await Changes(context).MoveAsync(await broker.RequireAsync(request.Topic), request.Partition, agents: null, context.CancellationToken);
        return new ReplicaMoveResponse();
    }

    public override async Task<ReplicaMoveResponse> RollBackMove(UndoMoveRequest request, ServerCallContext context)
    {
        await Changes(context).RollBackAsync(await broker.RequireAsync(request.Topic), request.Partition, context.CancellationToken);
        return new ReplicaMoveResponse();
    }

    public override async Task<SetReplicationFactorResponse> SetReplicationFactor(SetReplicationFactorRequest request, ServerCallContext context)
    {
        int factor = await Changes(context).SetFactorAsync(
            await broker.RequireAsync(request.Topic), request.ReplicationFactor, context.CancellationToken);
        return new SetReplicationFactorResponse { ReplicationFactor = factor };
    }

    public override async Task<ElectLeadersResponse> ElectLeaders(ElectLeadersRequest request, ServerCallContext context)
    {
        IEnumerable<Election> elections = await Changes(context).ElectPreferredAsync(
            await ScopeAsync(request.Topic, request.HasPartition ? request.Partition : null), context.CancellationToken);
        return new ElectLeadersResponse { Elections = { elections.Select(ReplicaMessages.Of) } };
    }

    public override async Task<RecoverPartitionResponse> RecoverPartition(RecoverPartitionRequest request, ServerCallContext context) =>
        ReplicaMessages.Of(await Changes(context).RecoverAsync(
            await broker.RequireAsync(request.Topic), request.Partition, dryRun: !request.Execute, context.CancellationToken));

    private async Task<ReplicaScope> ScopeAsync(string topic, int? partition) =>
        new(topic.Length > 0 ? await broker.RequireAsync(topic) : null, partition);

    private CheckedReplicas Changes(ServerCallContext context) => new(broker, context.Caller());
}
