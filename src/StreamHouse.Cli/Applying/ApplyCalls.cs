using Grpc.Core;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Applying;

/// <summary>The calls of <c>apply</c> and <c>export</c>.</summary>
internal static class ApplyCalls
{
    // A repetition would be harmless, but would report that nothing has changed.
    public static Task<ApplyFileResponse> ApplyAsync(this StreamHouseClient client, ApplyFileRequest request, CancellationToken ct) =>
        ExplainAsync(client.Caller.CallAsync(ApplyService.ApplyFile, request, isRepeatable: request.DryRun, ct), changes: !request.DryRun);

    public static Task<ExportFileResponse> ExportAsync(this StreamHouseClient client, CancellationToken ct) =>
        ExplainAsync(client.Caller.CallAsync(ApplyService.ExportFile, new ExportFileRequest(), isRepeatable: true, ct), changes: false);

    private static async Task<T> ExplainAsync<T>(Task<T> call, bool changes)
    {
        try
        {
            return await call;
        }
        catch (StreamHouseException e) when (e.InnerException is RpcException { StatusCode: StatusCode.Unimplemented })
        {
            throw new CommandException(ExitCode.Failure, "The server is too old to apply or export files.", "Upgrade it first.");
        }
        catch (StreamHouseException e) when (changes && e.IsOutcomeUnknown)
        {
            throw new CommandException(FailureReport.CodeOf(e.Code), e.Message, "Some changes may be made. Apply the file again for the rest.");
        }
    }
}
