using System.Net.Mime;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>Looks up and replays records, and manages the schema and the masks of a topic.</summary>
internal static class RecordActionEndpoints
{
    public static void MapRecordActions(this RouteGroupBuilder api)
    {
        RouteGroupBuilder records = api.MapGroup("/topics/{topic}/records");
        records.MapPost("/lookup", LookupAsync).Needs(RightTo.SearchRecords).WithMetadata(new Metered(QuotaKind.FetchedBytes))
            .WithSummary("Returns the records at given positions, decoded and masked.")
            .Accepts<RecordLookup>(MediaTypeNames.Application.Json).Produces<RecordLookupAnswer>();
        records.MapPost("/replay", ReplayAsync).Needs(RightTo.ReplayRecords)
            .WithSummary("Copies records into a topic as they are stored.")
            .Accepts<RecordReplay>(MediaTypeNames.Application.Json).Produces<RecordReplayAnswer>();
        records.MapGet("/rules", static (string topic, HttpContext context) => Answer(RecordRuleAdmin.Get(context.Caller(), topic)))
            .Needs(RightTo.DescribeRecordRules).WithSummary("Returns the schema and the masks of a topic.").Produces<RecordRulesAnswer>();
        records.MapPut("/schema", SetSchemaAsync).Needs(RightTo.AlterRecordRules)
            .WithSummary("Sets the Avro or Protobuf schema by which the topic's values are shown.")
            .Accepts<RecordSchemaBody>(MediaTypeNames.Application.Json).Produces<RecordRulesAnswer>();
        records.MapDelete("/schema", RemoveSchemaAsync).Needs(RightTo.AlterRecordRules)
            .WithSummary("Removes the schema of a topic.").Produces<RecordRulesAnswer>();
        records.MapPut("/masks", SetMasksAsync).Needs(RightTo.AlterRecordRules)
            .WithSummary("Replaces the masks of a topic. An empty object removes them.")
            .Accepts<RecordMasksBody>(MediaTypeNames.Application.Json).Produces<RecordRulesAnswer>();
    }

    private static async Task LookupAsync(string topic, string? decoding, int? bytesMax, HttpContext context, RecordSearch search)
    {
        RecordLookup body = await JsonBody.ReadAsync<RecordLookup>(context);
        LookupRecordsRequest request = new()
        {
            Topic = topic, Positions = { Addresses(body.Positions) }, Decoding = SearchParameters.ParseDecoding(decoding), BytesMax = bytesMax ?? 0,
        };
        LookupRecordsResponse found = await search.LookupAsync(context.Caller(), request, context.RequestAborted);
        await PageJson.SendAsync(context, PageJson.ContentType, output => PageJson.Write(output, found));
    }

    private static async Task<IResult> ReplayAsync(string topic, HttpContext context, RecordReplayer replayer)
    {
        RecordReplay body = await JsonBody.ReadAsync<RecordReplay>(context);
        ReplayRecordsRequest request = new() { Topic = topic, Target = body.Target, Positions = { Addresses(body.Positions) } };
        ReplayRecordsResponse done = await replayer.ReplayAsync(context.Caller(), request, context.RequestAborted);
        return ApiJson.Answer(
            new RecordReplayAnswer(done.Replayed, Positions(done.Remaining), Positions(done.Failed), done.Problem.Length > 0 ? done.Problem : null));
    }

    private static async Task<IResult> SetSchemaAsync(string topic, HttpContext context, RecordRuleAdmin rules)
    {
        RecordSchemaBody body = await JsonBody.ReadAsync<RecordSchemaBody>(context);
        ValueSchema schema = new() { Type = body.Type, Text = body.Text, Message = body.Message ?? "" };
        return Answer(await rules.SetSchemaAsync(context.Caller(), topic, schema, context.RequestAborted));
    }

    private static async Task<IResult> RemoveSchemaAsync(string topic, HttpContext context, RecordRuleAdmin rules) =>
        Answer(await rules.SetSchemaAsync(context.Caller(), topic, null, context.RequestAborted));

    private static async Task<IResult> SetMasksAsync(string topic, HttpContext context, RecordRuleAdmin rules)
    {
        RecordMasksBody body = await JsonBody.ReadAsync<RecordMasksBody>(context);
        MaskRules masks =
            new() { Paths = { Items(body.Paths) }, Headers = { Items(body.Headers) }, Patterns = { Items(body.Patterns) }, Key = body.Key };
        return Answer(await rules.SetMasksAsync(context.Caller(), topic, masks, context.RequestAborted));
    }

    private static IResult Answer(RecordRulesResponse rules) => ApiJson.Answer(
        new RecordRulesAnswer(
            rules.Schema is { } s ? new RecordSchemaBody { Type = s.Type, Text = s.Text, Message = s.Message.Length > 0 ? s.Message : null } : null,
            new RecordMasksBody(rules.Masks.Paths, rules.Masks.Headers, rules.Masks.Patterns, rules.Masks.Key)));

    // The serializer does not check the items of a list for null.
    private static IEnumerable<T> Items<T>(IReadOnlyList<T>? list) =>
        (list ?? []).Select(item => item ?? throw Arguments.Invalid("The body is invalid: a list contains null."));

    private static IEnumerable<RecordAddress> Addresses(IReadOnlyList<RecordPosition> positions) =>
        Items(positions).Select(p => new RecordAddress { Partition = p.Partition, Offset = p.Offset });

    private static RecordPosition[] Positions(IEnumerable<RecordAddress> addresses) =>
        [.. addresses.Select(a => new RecordPosition { Partition = a.Partition, Offset = a.Offset })];
}
