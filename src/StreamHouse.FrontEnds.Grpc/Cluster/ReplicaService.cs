using Grpc.Core;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Replicas;
using StreamHouse.Services.Security;
using TopicDescription = StreamHouse.Contracts.Topics.TopicDescription;

namespace StreamHouse.FrontEnds.Grpc.Cluster;

/// <summary>Serves <c>streamhouse.v1.ReplicaService</c>.</summary>
internal sealed class ReplicaService(IBroker broker) : Rpc.V1.ReplicaService.ReplicaServiceBase
{
    public override async Task<ListReplicasResponse> ListReplicas(ListReplicasRequest request, ServerCallContext context)
    {
        ReplicaFilter filter = Enum.IsDefined(request.Filter)
            ? (ReplicaFilter)request.Filter
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"This server knows no filter {request.Filter}.");
        return AnswerMessages.ToMessage(await ReplicaBrowser.ListAsync(
            broker, await ScopeAsync(request.Topic, request.HasPartition ? request.Partition : null),
            new CheckedCluster(broker, context.Caller()).Select(request.Search), filter,
            Page.Of(request.Skip, request.HasLimit ? request.Limit : null), context.CancellationToken));
    }

    public override Task<ReplicaMoveResponse> MoveReplicas(MoveReplicasRequest request, ServerCallContext context) => ChangeAsync(
        request.Topic, request.Partition, topic => Changes(context).MoveAsync(topic, request.Partition, request.Agents, context.CancellationToken));

    public override Task<ReplicaMoveResponse> CancelMove(UndoMoveRequest request, ServerCallContext context) => ChangeAsync(
        request.Topic, request.Partition, topic => Changes(context).MoveAsync(topic, request.Partition, agents: null, context.CancellationToken));

    public override Task<ReplicaMoveResponse> RollBackMove(UndoMoveRequest request, ServerCallContext context) => ChangeAsync(
        request.Topic, request.Partition, topic => Changes(context).RollBackAsync(topic, request.Partition, context.CancellationToken));

    public override async Task<SetReplicationFactorResponse> SetReplicationFactor(SetReplicationFactorRequest request, ServerCallContext context)
    {
        int factor = 0;
        ReplicaMoveResponse moved = await ChangeAsync(
            request.Topic, partition: null,
            async topic => factor = await Changes(context).SetFactorAsync(topic, request.ReplicationFactor, context.CancellationToken));
        return new SetReplicationFactorResponse { ReplicationFactor = factor, Warning = moved.Warning };
    }

    public override async Task<ElectLeadersResponse> ElectLeaders(ElectLeadersRequest request, ServerCallContext context)
    {
        IEnumerable<Election> elections = await Changes(context).ElectPreferredAsync(
            await ScopeAsync(request.Topic, request.HasPartition ? request.Partition : null), context.CancellationToken);
        return new ElectLeadersResponse { Elections = { elections.Select(ToMessage) } };
    }

    public override async Task<RecoverPartitionResponse> RecoverPartition(RecoverPartitionRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await Changes(context).RecoverAsync(
            await broker.RequireAsync(request.Topic), request.Partition, dryRun: !request.Execute, request.EndOffsetMin, context.CancellationToken));

    private static ElectLeadersResponse.Types.Election ToMessage(Election election) => new()
    {
        Partition = election.Partition.ToMessage(),
        Error = election.Refusal is { } refusal ? BrokerErrors.Detail(refusal.Code, refusal.Message) : null,
    };

    private async Task<ReplicaScope> ScopeAsync(string topic, int? partition) =>
        new(topic.Length > 0 ? await broker.RequireAsync(topic) : null, partition);

    private CheckedReplicas Changes(ServerCallContext context) => new(broker, context.Caller());

    private async Task<ReplicaMoveResponse> ChangeAsync(string name, int? partition, Func<TopicDescription, Task> change)
    {
        TopicDescription topic = await broker.RequireAsync(name);
        return new ReplicaMoveResponse { Warning = await FactorWatch.RunAsync(broker, topic, partition, () => change(topic)) ?? "" };
    }
}
