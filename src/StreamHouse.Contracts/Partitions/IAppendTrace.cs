namespace StreamHouse.Contracts.Partitions;

/// <summary>A step that makes batches durable. Many batches share one.</summary>
public enum AppendStep
{
    /// <summary>The node log writes and syncs a frame.</summary>
    LogSync,

    /// <summary>An object is stored.</summary>
    Upload,

    /// <summary>The slices of an object are committed to the metadata.</summary>
    Commit,
}

/// <summary>The trace of one sampled batch. It stays with the batch until the batch is in an object. Thread-safe; its methods never block.</summary>
public interface IAppendTrace
{
    /// <summary>Records a step that has just ended. This can happen after the response.</summary>
    /// <param name="step">The step.</param>
    /// <param name="duration">How long it took.</param>
    /// <param name="bytes">The size of the whole frame or object. 0 if it is unknown.</param>
    /// <param name="failure">Why the step failed, or null.</param>
    void AddStep(AppendStep step, TimeSpan duration, long bytes, string? failure = null);

    /// <summary>Ends the batch's own span when its response is ready.</summary>
    void EndWith(Task<AppendResult> answer);
}

/// <summary>The W3C context of a span in another process.</summary>
/// <param name="TraceParent">The value of <c>traceparent</c>.</param>
/// <param name="TraceState">The value of <c>tracestate</c>. May be empty.</param>
public sealed record RemoteSpan(string TraceParent, string TraceState);
