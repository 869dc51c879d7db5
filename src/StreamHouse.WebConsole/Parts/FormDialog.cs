using Microsoft.AspNetCore.Components;
using MudBlazor;
using StreamHouse.Client;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Parts;

/// <summary>
/// A dialog that sends a request itself. It stays open if the server refuses, and shows the reason at the field that caused it. Closing it cancels
/// the request. Put its fields into a <see cref="DialogForm"/>.
/// </summary>
public abstract class FormDialog : ComponentBase, IDisposable
{
    // It is not disposed, because a request that is still ending reads its token.
    private readonly CancellationTokenSource _closed = new();
    private string? _field;
    private string? _error;
    private bool _isAsking;

    /// <summary>Whether a request is in flight.</summary>
    public bool IsBusy { get; private set; }

    /// <summary>The error that belongs to no field, or null.</summary>
    public string? Error => ErrorAt(null);

    /// <summary>The dialog's frame.</summary>
    [CascadingParameter]
    protected IMudDialogInstance Dialog { get; set; } = null!;

    /// <summary>The tab's user.</summary>
    [Inject]
    protected ConsoleSession Session { get; set; } = null!;

    /// <summary>Shows short messages.</summary>
    [Inject]
    protected ISnackbar Snackbar { get; set; } = null!;

    /// <summary>The client that acts as the user.</summary>
    protected StreamHouseClient Client => Session.Client;

    [Inject]
    private IDialogService Dialogs { get; set; } = null!;

    /// <inheritdoc/>
    public void Dispose()
    {
        _closed.Cancel();
        GC.SuppressFinalize(this);
    }

    /// <summary>Returns the error of a field, or null.</summary>
    protected string? ErrorAt(string? field) => _field == field ? _error : null;

    /// <summary>Shows an error at a field, or for the whole dialog.</summary>
    protected void Refuse(string? field, string? error) => (_field, _error) = (field, error);

    /// <summary>Returns the field that an error of the server belongs to, or null.</summary>
    protected virtual string? FieldOf(StreamHouseErrorCode code) => null;

    /// <summary>Sends a request that changes nothing, unless one is in flight.</summary>
    /// <returns>Whether it succeeded.</returns>
    protected Task<bool> ReadAsync(Func<CancellationToken, Task> request) => RunAsync(request, isChange: false);

    /// <summary>Sends a change, unless a request is in flight.</summary>
    /// <returns>Whether it succeeded.</returns>
    protected Task<bool> SendAsync(Func<CancellationToken, Task> request) => RunAsync(request, isChange: true);

    /// <summary>Sends a change, and closes the dialog if it succeeds.</summary>
    protected async Task SendAndCloseAsync(Func<CancellationToken, Task> request)
    {
        if (await SendAsync(request))
        {
            Dialog.Close();
        }
    }

    /// <summary>Previews a step, and lets the person confirm it. This dialog shows why a preview fails, and runs a step that has no text.</summary>
    /// <returns>Whether the step was taken.</returns>
    protected async Task<bool> ProposeAsync(string title, string verb, Func<CancellationToken, Task<Proposal>> preview)
    {
        Proposal first = null!;
        if (!await ReadAsync(async ct => first = await preview(ct)))
        {
            return false;
        }
        if (first.Text is null)
        {
            return await SendAsync(first.Run);
        }
        _isAsking = true;
        StateHasChanged();
        bool isDone = await Dialogs.ConfirmAsync(title, verb, preview, first);
        _isAsking = false;
        return isDone;
    }

    private async Task<bool> RunAsync(Func<CancellationToken, Task> request, bool isChange)
    {
        if (IsBusy || _isAsking)
        {
            return false;
        }
        IsBusy = true;
        Refuse(null, null);
        StateHasChanged();
        try
        {
            await request(_closed.Token);
            return isChange || !_closed.IsCancellationRequested;
        }
        catch (Exception e)
            when (_closed.IsCancellationRequested && e is OperationCanceledException or StreamHouseException or ObjectDisposedException)
        {
            _ = isChange ? Snackbar.Add("Cancelled. If the server had begun the change, it may have made it.", Severity.Warning) : null;
            return false;
        }
        catch (StreamHouseException e)
        {
            Refuse(FieldOf(e.Code), isChange ? Actions.Explain(e) : e.Message);
            return false;
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            Refuse(FieldOf(StreamHouseErrorCode.InvalidConfig), e.Message);
            return false;
        }
        finally
        {
            IsBusy = false;
        }
    }
}
