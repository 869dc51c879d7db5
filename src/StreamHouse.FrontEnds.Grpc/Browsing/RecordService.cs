using Google.Protobuf;
using Grpc.Core;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Budgets;

namespace StreamHouse.FrontEnds.Grpc.Browsing;

/// <summary>Serves <c>streamhouse.v1.RecordService</c>.</summary>
internal sealed class RecordService(RecordSearch search, RecordReplayer replayer, RecordRuleAdmin rules, ResponseMemory memory)
    : Rpc.V1.RecordService.RecordServiceBase
{
    public override async Task<SearchRecordsResponse> Search(SearchRecordsRequest request, ServerCallContext context) =>
        Hold(await search.SearchAsync(context.Caller(), request, context.CancellationToken), context);

    public override async Task<LookupRecordsResponse> Lookup(LookupRecordsRequest request, ServerCallContext context) =>
        Hold(await search.LookupAsync(context.Caller(), request, context.CancellationToken), context);

    public override Task<ReplayRecordsResponse> Replay(ReplayRecordsRequest request, ServerCallContext context) =>
        replayer.ReplayAsync(context.Caller(), request, context.CancellationToken);

    public override Task<RecordRulesResponse> GetRules(GetRecordRulesRequest request, ServerCallContext context) =>
        Task.FromResult(RecordRuleAdmin.Get(context.Caller(), request.Topic));

    public override Task<RecordRulesResponse> SetSchema(SetRecordSchemaRequest request, ServerCallContext context) =>
        rules.SetSchemaAsync(context.Caller(), request.Topic, request.Schema, context.CancellationToken);

    public override Task<RecordRulesResponse> SetMasks(SetRecordMasksRequest request, ServerCallContext context) =>
        rules.SetMasksAsync(context.Caller(), request.Topic, request.Masks, context.CancellationToken);

    // The message and its encoding count until the client has received them.
    private T Hold<T>(T response, ServerCallContext context)
        where T : IMessage
    {
        HttpContext http = context.GetHttpContext();
        http.Response.RegisterForDispose(memory.Hold(2L * response.CalculateSize(), http));
        return response;
    }
}
