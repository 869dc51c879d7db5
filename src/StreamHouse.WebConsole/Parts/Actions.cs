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
            snackbar.Add(Explain(e), Severity.Error, options => options.RequireInteraction = true);
            return false;
        }
    }

    /// <summary>Says why a change has failed, and whether it may have been made.</summary>
    public static string Explain(Exception e) =>
        e.Message + (e is StreamHouseException { IsOutcomeUnknown: true } ? " The change may have been made. Check before you repeat it." : "");

    /// <summary>Asks whether the person means it, and takes the step. If that fails, the dialog stays open and shows the error.</summary>
    /// <param name="title">The question, such as "Delete the topic orders?".</param>
    /// <param name="text">The consequences.</param>
    /// <param name="verb">The label of the button.</param>
    /// <param name="typed">See <see cref="Proposal.Typed"/>.</param>
    /// <returns>Whether the step was taken.</returns>
    public static Task<bool> ConfirmAsync(
        this IDialogService dialogs, string title, string text, string verb, Func<CancellationToken, Task> action, string? typed = null)
    {
        Proposal proposal = new(text, action) { Typed = typed };
        return dialogs.ConfirmAsync(title, verb, _ => Task.FromResult(proposal), proposal);
    }

    /// <summary>Like the other overload, for a step whose consequences the server must count.</summary>
    public static async Task<bool> ConfirmAsync(
        this IDialogService dialogs, string title, string verb, Func<CancellationToken, Task<Proposal>> preview, Proposal? first = null)
    {
        DialogParameters<ConfirmDialog> parameters = new() { { d => d.Verb, verb }, { d => d.Preview, preview }, { d => d.First, first } };
        IDialogReference dialog = await dialogs.ShowAsync<ConfirmDialog>(title, parameters);
        return await dialog.Result is { Canceled: false };
    }
}
