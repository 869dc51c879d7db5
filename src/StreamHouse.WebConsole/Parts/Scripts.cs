using Microsoft.JSInterop;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Calls scripts in a tab that may be closed at any time.</summary>
internal static class Scripts
{
    /// <summary>Returns false if the script has failed, or the tab has gone.</summary>
    public static async Task<bool> TryCallAsync(this IJSRuntime browser, string function, params object?[] arguments)
    {
        try
        {
            await browser.InvokeVoidAsync(function, arguments);
            return true;
        }
        catch (Exception e) when (e is JSException or JSDisconnectedException or OperationCanceledException)
        {
            return false;
        }
    }
}
