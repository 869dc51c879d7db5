using MudBlazor;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Asks before an action, and reports how it ended.</summary>
internal static class Actions
{
    /// <summary>Runs an action, and shows its outcome. An action that has begun completes even if the person leaves the page.</summary>
    /// <returns>Whether it succeeded.</returns>
    public static async Task<bool> RunAsync(this ISnackbar snackbar, Func<CancellationToken, Task> action, string success)
    {
        try
        {
            await action(CancellationToken.None);
            snackbar.Add(success, Severity.Success);
            return true;
        }
        catch (Exception e) when (e is StreamHouseException or ArgumentException)
        {
            string doubt = e is StreamHouseException { IsOutcomeUnknown: true } ? " The change may have been made. Check before you repeat it." : "";
            snackbar.Add(e.Message + doubt, Severity.Error, options => options.RequireInteraction = true);
            return false;
        }
    }

    /// <summary>Asks whether the person means it.</summary>
    /// <param name="dialogs">The tab's dialogs.</param>
    /// <param name="title">The question, such as "Delete the topic orders?".</param>
    /// <param name="text">The consequences.</param>
    /// <param name="verb">The label of the button.</param>
    /// <param name="typed">What the person must type first. Use it for what cannot be undone.</param>
    /// <param name="action">What the dialog does before it closes. If that fails, the dialog stays open and shows the error.</param>
    public static async Task<bool> ConfirmAsync(
        this IDialogService dialogs, string title, string text, string verb, string? typed = null, Func<Task>? action = null)
    {
        DialogParameters<ConfirmDialog> parameters =
            new() { { d => d.Text, text }, { d => d.Verb, verb }, { d => d.Typed, typed }, { d => d.Action, action } };
        IDialogReference dialog = await dialogs.ShowAsync<ConfirmDialog>(title, parameters);
        return await dialog.Result is { Canceled: false };
    }
}
