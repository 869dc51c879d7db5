using Grpc.Core;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.FrontEnds.Grpc.Admin;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Grpc.Mirrors;

/// <summary>Serves <c>streamhouse.v1.MirrorService</c>.</summary>
internal sealed class MirrorService(IBroker broker) : Rpc.V1.MirrorService.MirrorServiceBase
{
    public override async Task<DescribeMirrorsResponse> DescribeMirrors(DescribeMirrorsRequest request, ServerCallContext context) =>
        AnswerMessages.ToMessage(await For(context).DescribeAsync(request.HasTopic ? request.Topic : null, context.CancellationToken));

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
        IReadOnlyList<MirrorInfo> created = await For(context).CreateAsync(wanted, context.CancellationToken);
        return new CreateMirrorsResponse { Mirrors = { created.Select(AnswerMessages.ToMessage) } };
    }

    public override async Task<PauseMirrorResponse> PauseMirror(PauseMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = (await For(context).PauseAsync(request.Topic, context.CancellationToken)).ToMessage() };

    public override async Task<ResumeMirrorResponse> ResumeMirror(ResumeMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = (await For(context).ResumeAsync(request.Topic, context.CancellationToken)).ToMessage() };

    public override async Task<LimitMirrorResponse> LimitMirror(LimitMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = (await For(context).LimitAsync(request.Topic, request.BytesPerSecond, context.CancellationToken)).ToMessage() };

    public override async Task<PromoteMirrorResponse> PromoteMirror(PromoteMirrorRequest request, ServerCallContext context) =>
        new() { Mirror = (await For(context).PromoteAsync(request.Topic, (Promotion)request.Mode, context.CancellationToken)).ToMessage() };

    public override async Task<ResetMirrorResponse> ResetMirror(ResetMirrorRequest request, ServerCallContext context) =>
        (await For(context).ResetAsync(request.Topic, context.CancellationToken)).ToResetMessage();

    public override async Task<FailBackMirrorResponse> FailBackMirror(FailBackMirrorRequest request, ServerCallContext context)
    {
        MirrorRequest wanted = new(request.Link)
        {
            Source = request.HasSource ? request.Source : null,
            Groups = request.HasGroups ? request.Groups : null,
            CopiesAcls = request.Acls,
            BytesPerSecond = request.BytesPerSecond,
        };
        return (await For(context).FailBackAsync(request.Topic, wanted, context.CancellationToken)).ToFailbackMessage();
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
