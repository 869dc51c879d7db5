using Microsoft.AspNetCore.Components;
using MudBlazor;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Parts;

/// <summary>A dialog that sends a request itself. It stays open if the server refuses, and shows the reason at the field that caused it.</summary>
public abstract class FormDialog : ComponentBase
{
    private string? _field;
    private string? _error;

    /// <summary>The dialog's frame.</summary>
    [CascadingParameter]
    protected IMudDialogInstance Dialog { get; set; } = null!;

    /// <summary>Whether a request is in flight.</summary>
    protected bool IsBusy { get; private set; }

    /// <summary>The error that belongs to no field, or null.</summary>
    protected string? Error => ErrorAt(null);

    /// <summary>Returns the error of a field, or null.</summary>
    protected string? ErrorAt(string? field) => _field == field ? _error : null;

    /// <summary>Shows an error at a field, or for the whole dialog.</summary>
    protected void Refuse(string? field, string? error) => (_field, _error) = (field, error);

    /// <summary>Returns the field that an error of the server belongs to, or null.</summary>
    protected virtual string? FieldOf(StreamHouseErrorCode code) => null;

    /// <summary>Sends a request, unless one is in flight.</summary>
    /// <returns>Whether it succeeded.</returns>
    protected async Task<bool> SendAsync(Func<Task> request)
    {
        if (IsBusy)
        {
            return false;
        }
        IsBusy = true;
        Refuse(null, null);
        try
        {
            await request();
            return true;
        }
        catch (StreamHouseException e)
        {
            Refuse(FieldOf(e.Code), e.Message + (e.IsOutcomeUnknown ? " The change may have been made. Check before you repeat it." : ""));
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

    /// <summary>Sends a request, and closes the dialog if it succeeds.</summary>
    protected async Task SendAndCloseAsync(Func<Task> request)
    {
        if (await SendAsync(request))
        {
            Dialog.Close();
        }
    }
}
