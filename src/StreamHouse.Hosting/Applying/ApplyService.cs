using Grpc.Core;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Hosting.Engines;
using StreamHouse.Registry.Access;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.Hosting.Applying;

/// <summary>Serves <c>streamhouse.v1.ApplyService</c>. The sections demand the rights.</summary>
internal sealed class ApplyService(IBroker broker, RegistryParts registry, OtherAgentGroups otherGroups)
    : Rpc.V1.ApplyService.ApplyServiceBase, IDisposable
{
    // One file at a time bounds the memory, and keeps two pipelines from planning the same change.
    private readonly SemaphoreSlim _turn = new(1);

    public override Task<ApplyFileResponse> ApplyFile(ApplyFileRequest request, ServerCallContext context) => InTurnAsync(context, async caller =>
    {
        Declaration declaration = new(new ApplyFile(request.Text, request.SchemaFiles) { Name = request.FileName });
        FileMemory memory = declaration.OpenMemory(caller.Access, otherGroups.Own, isOfStart: false);
        Plan plan = new(broker, registry, caller, memory, context.CancellationToken) { Prunes = request.Prune };
        await declaration.PlanAsync(plan);
        await plan.TryAsync(default, _ => Losses.AddOfOtherGroupsAsync(plan, otherGroups));
        HashSet<Change> done = request.DryRun ? [] : await MakeAsync(plan, [.. request.AcceptedLosses]);
        if (!request.DryRun && (plan.Problems.Count == 0 || done.Count > 0))
        {
            await declaration.RememberAsync(plan);
        }
        return new ApplyFileResponse
        {
            Changes = { plan.Changes.Select(change => MessageOf(change, done.Contains(change))) },
            Problems = { MessagesOf(plan.Problems) },
            Warnings = { MessagesOf(plan.Warnings) },
            HasMoreProblems = declaration.HasMoreMistakes || plan.Problems.Count > Mistakes.CountMax,
            HasMoreWarnings = plan.Warnings.Count > Mistakes.CountMax,
            PrunesOnlyDeclared = true,
        };
    });

    public override Task<ExportFileResponse> ExportFile(ExportFileRequest request, ServerCallContext context) => InTurnAsync(context, async caller =>
    {
        FileMemory none = new(caller.Access, new AppliedFile(Name: "", otherGroups.Own, IsOfStart: false), version: "");
        Plan plan = new(broker, registry, caller, none, context.CancellationToken);
        string json = (await Declaration.ExportAsync(plan)).ToJsonString();
        return new ExportFileResponse { Json = json, Warnings = { plan.Warnings.Select(warning => warning.Message) } };
    });

    public void Dispose() => _turn.Dispose();

    private static async Task<HashSet<Change>> MakeAsync(Plan plan, HashSet<string> acceptedLosses)
    {
        foreach (Change change in plan.Changes.Where(change => change.Loss is not null && !acceptedLosses.Contains(change.Description)))
        {
            plan.Refuse(change.Place, $"{change.Loss} That loss was not confirmed. Apply the file again.");
        }
        HashSet<Change> done = [];
        object? batch = null;
        foreach (Change change in plan.Changes)
        {
            // A batch that has begun reports all its outcomes.
            if (plan.Problems.Count > 0 && (batch is null || change.Batch != batch))
            {
                break;
            }
            batch = change.Batch;
            if (await plan.MakeAsync(change))
            {
                done.Add(change);
            }
        }
        return done;
    }

    private static ApplyFileResponse.Types.Change MessageOf(Change change, bool isDone) => new()
    {
        Action = FieldValues.WordOf(change.Verb),
        Kind = change.Kind,
        Name = change.Name,
        Details = change.Details,
        Description = change.Description,
        Loss = change.Loss ?? "",
        IsDone = isDone,
    };

    private static IEnumerable<ApplyFileResponse.Types.Problem> MessagesOf(List<Problem> problems) => problems
        .OrderBy(problem => problem.Place.Line).Take(Mistakes.CountMax)
        .Select(p => new ApplyFileResponse.Types.Problem { Line = p.Place.Line, Code = (ErrorCode)(int)p.Code, Message = p.Message });

    private async Task<T> InTurnAsync<T>(ServerCallContext context, Func<Caller, Task<T>> serve)
    {
        await _turn.WaitAsync(context.CancellationToken);
        try
        {
            Caller caller = context.Caller();
            caller.ThrowIfEnded();

            // A large file must not hold up the thread of the connection.
            return await Task.Run(() => serve(caller));
        }
        finally
        {
            _turn.Release();
        }
    }
}
