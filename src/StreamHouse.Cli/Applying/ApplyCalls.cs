using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Cli.Applying;

/// <summary>The calls of <c>apply</c> and <c>export</c>.</summary>
internal static class ApplyCalls
{
    // A repetition would be harmless, but would report that nothing has changed.
    public static async Task<ApplyFileResponse> ApplyAsync(this StreamHouseClient client, ApplyFileRequest request, CancellationToken ct)
    {
        try
        {
            return await client.Caller.CallAsync(ApplyService.ApplyFile, request, isRepeatable: request.DryRun, ct);
        }
        catch (StreamHouseException e) when (!request.DryRun && e.IsOutcomeUnknown)
        {
            throw new CommandException(FailureReport.CodeOf(e.Code), e.Message, "Some changes may be made. Apply the file again for the rest.");
        }
    }

    public static Task<ExportFileResponse> ExportAsync(this StreamHouseClient client, CancellationToken ct) =>
        client.Caller.CallAsync(ApplyService.ExportFile, new ExportFileRequest(), isRepeatable: true, ct);
}
