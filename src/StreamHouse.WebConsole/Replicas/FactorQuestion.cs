using MudBlazor;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Replicas;

/// <summary>Shows the result of a change that lowers a replication factor, and asks first.</summary>
internal static class FactorQuestion
{
    public static string Describe(int before, int after) => after < 1 || after >= before ? ""
        : $"This lowers the replicas from {before} to {after}.{(after < 3 ? " One lost disk can then lose records." : "")}";

    /// <summary>Returns true at once unless the factor falls.</summary>
    public static async Task<bool> AllowsAsync(IDialogService dialogs, string subject, int before, int after) =>
        Describe(before, after) is not { Length: > 0 } text || await dialogs.ConfirmAsync($"Lower the replication factor of {subject}?", text, "Lower");
}
