using System.Text;
using Microsoft.JSInterop;
using MudBlazor;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Records;

/// <summary>Calls records.js, which copies and saves records in the browser.</summary>
internal sealed class RecordsScript(IJSRuntime browser, ISnackbar snackbar)
{
    private bool _isExporting;

    /// <summary>Passes records to the browser, a few at a time. Without a file, they go to the clipboard.</summary>
    public async Task ExportAsync(
        IAsyncEnumerable<BrowsedRecord> records, int expected, Func<BrowsedRecord, string> format, string? file, bool isPartial)
    {
        if (_isExporting)
        {
            return;
        }
        _isExporting = true;
        try
        {
            (int count, int cut, bool isWhole) = (0, 0, await CallAsync("begin"));
            StringBuilder text = new();
            await foreach (BrowsedRecord record in records)
            {
                (count, cut) = (count + 1, cut + (record.IsCut ? 1 : 0));
                if (text.Append(format(record)).Length > 256 * 1024)
                {
                    isWhole = isWhole && await CallAsync("add", text.ToString());
                    text.Clear();
                }
            }
            isWhole = isWhole && await CallAsync("add", text.ToString()) && await CallAsync(file is null ? "copy" : "save", file);
            string done =
                $"{(file is null ? "Copied" : "Downloaded")} {RecordText.Count(count)}." + (isPartial ? " These are only the rows on this page." : "")
                + (cut > 0 ? $" Cut at 1 MiB: {cut}." : "")
                + (count < expected ? $" Removed meanwhile: {expected - count}." : "");
            snackbar.Add(
                isWhole ? done : "The browser has refused the records.", !isWhole ? Severity.Error : cut > 0 ? Severity.Warning : Severity.Success);
        }
        catch (StreamHouseException e)
        {
            snackbar.Add(e.Message, Severity.Error);
        }
        finally
        {
            _isExporting = false;
        }
    }

    public async Task<bool> CallAsync(string function, object? argument = null)
    {
        try
        {
            await browser.InvokeVoidAsync($"streamhouse.records.{function}", argument);
            return true;
        }
        catch (Exception e) when (e is JSException or JSDisconnectedException or OperationCanceledException)
        {
            return false;
        }
    }
}
