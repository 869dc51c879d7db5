using Microsoft.JSInterop;
using MudBlazor;
using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Records;

/// <summary>What to copy or to download.</summary>
/// <param name="Records">The records.</param>
/// <param name="Format">Returns the text of one.</param>
/// <param name="File">The name of the download. Without it, the records go to the clipboard.</param>
internal sealed record RecordExport(IAsyncEnumerable<BrowsedRecord> Records, Func<BrowsedRecord, string> Format, string? File)
{
    /// <summary>The number of records, if it is known.</summary>
    public int Expected { get; init; }

    /// <summary>Whether the records come newest first. An import writes the lines in their order, so the oldest must come first.</summary>
    public bool IsReversed { get; init; }

    /// <summary>Whether the search has more matches.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>Calls records.js, which copies and saves records in the browser.</summary>
/// <param name="changed">Renders the page.</param>
internal sealed class RecordsScript(IJSRuntime browser, ISnackbar snackbar, Action changed)
{
    // The browser holds the whole file in its memory.
    private const long CharsMax = 256L << 20;
    private const int PartChars = 256 << 10;

    private CancellationTokenSource? _running;

    /// <summary>The records of the running export so far. Null while none runs.</summary>
    public int? Exported { get; private set; }

    public void Stop() => _running?.Cancel();

    /// <summary>Passes records to the browser, a few at a time, and says what the result lacks.</summary>
    public async Task ExportAsync(RecordExport export, CancellationToken ct)
    {
        if (_running is not null)
        {
            return;
        }
        using CancellationTokenSource running = _running = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            Exported = 0;
            string lack = await CollectAsync(export, running.Token);
            await RequireAsync(export.File is null ? "copy" : "save", export.File);
            snackbar.Add(
                $"{(export.File is null ? "Copied" : "Downloaded")} {RecordText.Count(Exported.Value)}.{lack}",
                lack.Length > 0 ? Severity.Warning : Severity.Success, shown => shown.RequireInteraction = lack.Length > 0);
        }
        catch (OperationCanceledException) when (running.IsCancellationRequested)
        {
            await CallAsync("begin");
        }
        catch (Exception e) when (e is StreamHouseException or IOException)
        {
            snackbar.Add(e.Message, Severity.Error);
        }
        finally
        {
            (_running, Exported) = (null, null);
        }
    }

    public Task<bool> CallAsync(string function, params object?[] arguments) => browser.TryCallAsync($"streamhouse.records.{function}", arguments);

    private async Task RequireAsync(string function, params object?[] arguments) =>
        _ = await CallAsync(function, arguments) ? true : throw new IOException("The browser has refused the records.");

    // Returns the sentences about what is missing.
    private async Task<string> CollectAsync(RecordExport export, CancellationToken ct)
    {
        await RequireAsync("begin");
        (long chars, long sent, int cut, bool isFull) = (0, 0, 0, false);
        List<string> part = [];
        await foreach (BrowsedRecord record in export.Records.WithCancellation(ct))
        {
            if (isFull = chars > CharsMax)
            {
                break;
            }
            part.Add(export.Format(record));
            (Exported, cut, chars) = (Exported + 1, cut + (record.IsCut ? 1 : 0), chars + part[^1].Length);
            if (chars - sent > PartChars)
            {
                await SendAsync();
            }
        }
        await SendAsync();
        return (isFull ? " There are more, but a download ends at 256 MiB. Narrow the search, or use streamctl consume." : "")
            + (export.IsPartial ? " These are only the rows on this page." : "")
            + (cut > 0 ? $" Cut at 1 MiB: {cut}." : "")
            + (!isFull && Exported < export.Expected ? $" Removed meanwhile: {export.Expected - Exported}." : "");

        async Task SendAsync()
        {
            await RequireAsync("add", string.Concat(export.IsReversed ? Enumerable.Reverse(part) : part), export.IsReversed);
            (part, sent) = ([], chars);
            changed();
        }
    }
}
