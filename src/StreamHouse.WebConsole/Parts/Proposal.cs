namespace StreamHouse.WebConsole.Parts;

/// <summary>A step with its preview, for a person to confirm.</summary>
/// <param name="Text">What the step does, and what is lost. Null if there is nothing to confirm.</param>
/// <param name="Run">Takes the step.</param>
public sealed record Proposal(string? Text, Func<CancellationToken, Task> Run)
{
    /// <summary>The name that the person must type first. Every step that loses something has one.</summary>
    public string? Typed { get; init; }

    /// <summary>Takes the step however much the loss has grown since the preview. Null if <see cref="Run"/> has no limit.</summary>
    public Func<CancellationToken, Task>? RunWithoutLimit { get; init; }

    /// <summary>Creates a step that the server refuses if it affects more records than the preview has counted.</summary>
    /// <param name="run">Gets the limit, or null for none.</param>
    public static Proposal Limited(string text, long? records, Func<long?, CancellationToken, Task> run) =>
        new(text, ct => run(records, ct)) { RunWithoutLimit = ct => run(null, ct) };
}
