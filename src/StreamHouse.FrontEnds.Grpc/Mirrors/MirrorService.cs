using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.FrontEnds.Grpc.Admin;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Mirrors;

/// <summary>Serves <c>streamhouse.v1.MirrorService</c>.</summary>
internal sealed class MirrorService(IBroker broker) : Rpc.V1.MirrorService.MirrorServiceBase
{
    public override async Task<DescribeMirrorsResponse> DescribeMirrors(DescribeMirrorsRequest request, ServerCallContext context) =>
        MirrorMessages.Of(await For(context).DescribeAsync(request.HasTopic ? request.Topic : null, context.CancellationToken), request.HasTopic);

    public override async Task<CreateMirrorsResponse> CreateMirrors(CreateMirrorsRequest request, ServerCallContext context)
    {
        MirrorRequest wanted = new(request.Link)
        {
            Topic = request.HasTopic ? request.Topic : null,
            Source = request.HasSource ? request.Source : null,
            Pattern = request.HasPattern ? request.Pattern : null,
            Groups = request.HasGroups ? request.Groups : null,
            CopiesAcls = request.Acls,
            BytesPerSecond = request.BytesPerSecond,
            Durability = AdminMessages.DurabilityOf(request.Durability),
        };
        IReadOnlyList<MirrorStatus> created = await For(context).CreateAsync(wanted, context.CancellationToken);
        return new CreateMirrorsResponse { Mirrors = { created.Select(mirror => MirrorMessages.Of(mirror, withPartitions: false)) } };
    }

    public override async Task<PauseMirrorResponse> PauseMirror(PauseMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = MirrorMessages.Of(await For(context).PauseAsync(request.Topic, context.CancellationToken)) };

    public override async Task<ResumeMirrorResponse> ResumeMirror(ResumeMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = MirrorMessages.Of(await For(context).ResumeAsync(request.Topic, context.CancellationToken)) };

    public override async Task<LimitMirrorResponse> LimitMirror(LimitMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = MirrorMessages.Of(await For(context).LimitAsync(request.Topic, request.BytesPerSecond, context.CancellationToken)) };

    public override async Task<PromoteMirrorResponse> PromoteMirror(PromoteMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = MirrorMessages.Of(await For(context).PromoteAsync(request.Topic, (Promotion)request.Mode, context.CancellationToken)) };

    public override async Task<ResetMirrorResponse> ResetMirror(ResetMirrorRequest request, ServerCallContext context)
    {
        MirrorRestart restart = await For(context).ResetAsync(request.Topic, context.CancellationToken);
        ResetMirrorResponse response = new() { Mirror = MirrorMessages.Of(restart.Mirror) };
        if (restart.Branch is { } branch)
        {
            response.Branch = branch;
        }
        return response;
    }

    public override async Task<FailBackMirrorResponse> FailBackMirror(FailBackMirrorRequest request, ServerCallContext context)
    {
        MirrorRequest wanted = new(request.Link)
        {
            Source = request.HasSource ? request.Source : null,
            Groups = request.HasGroups ? request.Groups : null,
            CopiesAcls = request.Acls,
            BytesPerSecond = request.BytesPerSecond,
        };
        MirrorRestart restart = await For(context).FailBackAsync(request.Topic, wanted, context.CancellationToken);
        FailBackMirrorResponse response = new() { Mirror = MirrorMessages.Of(restart.Mirror), StrayOffsets = restart.StrayOffsets };
        if (restart.Branch is { } branch)
        {
            response.Branch = branch;
        }
        return response;
    }

    public override async Task<DeleteMirrorResponse> DeleteMirror(DeleteMirrorRequest request, ServerCallContext context) =>
        new() { IsTopicDeleted = await For(context).DeleteAsync(request.Topic, context.CancellationToken) };

    public override async Task<DeleteMirrorPatternResponse> DeleteMirrorPattern(DeleteMirrorPatternRequest request, ServerCallContext context)
    {
        await For(context).DeletePatternAsync(request.Link, request.Pattern, context.CancellationToken);
        return new DeleteMirrorPatternResponse();
    }

    private CheckedMirrors For(ServerCallContext context) => new(broker, context.Caller());
}
