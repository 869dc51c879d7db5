using System.Text.Json;
using Microsoft.JSInterop;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Records;

/// <summary>Where an unfinished import stands. The browser's tab keeps it, so it outlasts a reload and a change of the server.</summary>
/// <param name="Id">Names the import in <see cref="EndedImports"/>.</param>
/// <param name="File">The file's name.</param>
/// <param name="IsExport">Whether its lines are exported records.</param>
/// <param name="Line">All lines before this one are in the topic.</param>
/// <param name="IsExact">Whether no later line is.</param>
public sealed record ImportMark(Guid Id, string File, bool IsExport, long Line, bool IsExact)
{
    /// <summary>Returns the mark of a topic, or null. The server that ran the import knows its exact end.</summary>
    internal static async Task<ImportMark?> ReadAsync(IJSRuntime browser, EndedImports ended, string topic)
    {
        try
        {
            string? json = await browser.InvokeAsync<string?>("sessionStorage.getItem", Key(topic));
            ImportMark? kept = JsonSerializer.Deserialize<ImportMark>(json ?? "null");
            return kept is null ? null : ended.Find(kept.Id) ?? kept;
        }
        catch (Exception e) when (e is JsonException or JSException or JSDisconnectedException or OperationCanceledException)
        {
            return null;
        }
    }

    internal static Task ForgetAsync(IJSRuntime browser, string topic) => browser.TryCallAsync("sessionStorage.removeItem", Key(topic));

    internal Task KeepAsync(IJSRuntime browser, string topic) =>
        browser.TryCallAsync("sessionStorage.setItem", Key(topic), JsonSerializer.Serialize(this));

    private static string Key(string topic) => $"import {topic}";
}

/// <summary>Where the last imports of this server have stopped. A tab that was reloaded has missed that. Thread-safe.</summary>
internal sealed class EndedImports
{
    private const int CountMax = 256;

    private readonly Queue<ImportMark> _marks = [];

    public void Add(ImportMark mark)
    {
        lock (_marks)
        {
            _marks.Enqueue(mark);
            _ = _marks.Count > CountMax && _marks.TryDequeue(out _);
        }
    }

    public ImportMark? Find(Guid id)
    {
        lock (_marks)
        {
            return _marks.FirstOrDefault(mark => mark.Id == id);
        }
    }
}
