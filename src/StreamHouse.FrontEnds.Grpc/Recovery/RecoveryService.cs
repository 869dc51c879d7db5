using System.Buffers;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Recovery;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Recovery;

/// <summary>Serves <c>streamhouse.v1.RecoveryService</c>.</summary>
internal sealed class RecoveryService(IBroker broker) : Rpc.V1.RecoveryService.RecoveryServiceBase
{
    public override async Task<ListCheckpointsResponse> ListCheckpoints(ListCheckpointsRequest request, ServerCallContext context) =>
        (await For(context).DescribeAsync(context.CancellationToken)).ToMessage();

    public override async Task<CreateCheckpointResponse> CreateCheckpoint(CreateCheckpointRequest request, ServerCallContext context) =>
        new() { Checkpoint = (await For(context).CreateCheckpointAsync(request.DryRun, context.CancellationToken))?.ToMessage() };

    public override async Task<BranchTopicResponse> BranchTopic(BranchTopicRequest request, ServerCallContext context)
    {
        BranchRequest branch = new((BranchKind)request.Purpose, request.Topic, request.HasName ? request.Name : request.Topic)
        {
            At = request.HasAtMs ? TimeOf(request.AtMs) : null,
            DeletedId = request.HasDeletedId ? CheckedRecovery.ParseId(request.DeletedId) : null,
            IsDryRun = request.DryRun,
            Replaces = request.Replace,
            LaterRecordsMax = request.HasLaterRecordsMax ? request.LaterRecordsMax : null,
        };
        return (await For(context).BranchAsync(branch, request.Groups, context.CancellationToken)).ToMessage();
    }

    public override async Task<ListBranchesResponse> ListBranches(ListBranchesRequest request, ServerCallContext context) =>
        new() { Topics = { await For(context).ListBranchesAsync(await broker.RequireAsync(request.Topic), context.CancellationToken) } };

    public override async Task<ListDeletedTopicsResponse> ListDeletedTopics(ListDeletedTopicsRequest request, ServerCallContext context)
    {
        (List<DeletedTopicEntry> topics, TimeSpan window) = await For(context).ListDeletedAsync(context.CancellationToken);
        return new ListDeletedTopicsResponse { Topics = { topics.Select(AnswerMessages.ToMessage) }, WindowMs = (long)window.TotalMilliseconds };
    }

    public override async Task<BeginBackupResponse> BeginBackup(BeginBackupRequest request, ServerCallContext context)
    {
        BackupHold hold = await For(context).BeginBackupAsync(request.HasAtMs ? TimeOf(request.AtMs) : null, request.Target, context.CancellationToken);
        return new BeginBackupResponse { Hold = $"{hold.Id}", ClusterId = $"{hold.ClusterId}", Checkpoint = hold.Checkpoint.ToMessage() };
    }

    public override async Task<RenewBackupResponse> RenewBackup(RenewBackupRequest request, ServerCallContext context)
    {
        await For(context).RenewBackupAsync(request.Hold, context.CancellationToken);
        return new RenewBackupResponse();
    }

    public override async Task<ReadBackupObjectResponse> ReadBackupObject(ReadBackupObjectRequest request, ServerCallContext context)
    {
        IMemoryOwner<byte>? part = null;
        ReadOnlyMemory<byte> data = await For(context).ReadObjectAsync(
            request.Key, request.Position, request.BytesMax, Rent, context.CancellationToken);

        // After a failure, the store may still write into the memory. So it does not return to the pool then.
        context.GetHttpContext().Response.RegisterForDispose(part!);
        return new ReadBackupObjectResponse { Data = UnsafeByteOperations.UnsafeWrap(data) };

        Memory<byte> Rent(int length) => (part = MemoryPool<byte>.Shared.Rent(length)).Memory[..length];
    }

    public override async Task<EndBackupResponse> EndBackup(EndBackupRequest request, ServerCallContext context)
    {
        await For(context).EndBackupAsync(request.Hold, request.IsComplete, context.CancellationToken);
        return new EndBackupResponse();
    }

    private static DateTimeOffset TimeOf(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(ms, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));

    private CheckedRecovery For(ServerCallContext context) => new(broker, context.Caller());
}
