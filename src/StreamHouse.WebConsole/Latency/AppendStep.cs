using StreamHouse.Client;

namespace StreamHouse.WebConsole.Latency;

/// <summary>A step of an append, as the page explains it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Of">Picks its time.</param>
/// <param name="Advice">What it means if the step takes most of the time.</param>
internal sealed record AppendStep(string Name, Func<AppendStepTimes, TimeSpan> Of, string Advice)
{
    /// <summary>The steps in their order, which is also that of their colours.</summary>
    public static IReadOnlyList<AppendStep> All { get; } =
    [
        new("Queue", t => t.Queue,
            "Batches wait for the next sync or upload, or for memory. On an API server, the way to the leader counts here too."),
        new("Log sync", t => t.LogSync, "The disk of the data folder takes this long to write and sync. A faster disk helps."),
        new("Upload", t => t.Upload, "The object store takes this long to store an object. Check its distance and its errors."),
        new("Commit", t => t.Commit, "The metadata store takes this long to list the object, or an earlier upload has not ended."),
        new("Answer", t => t.Answer, "The response waits for a processor, or for slower batches of the same request or connection."),
    ];

    /// <summary>Returns the step that takes most of the time.</summary>
    public static AppendStep LongestOf(AppendStepTimes times) => All.MaxBy(step => step.Of(times))!;
}
