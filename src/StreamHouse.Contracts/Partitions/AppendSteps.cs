namespace StreamHouse.Contracts.Partitions;

/// <summary>Where the time of an append went, in microseconds. The steps follow each other without gaps.</summary>
/// <param name="Queue">From the arrival until the write or upload of the batch began. On an API server it includes the way to the leader.</param>
/// <param name="LogSync">The write and the sync of the node log.</param>
/// <param name="Upload">The upload of the object, with its retries.</param>
/// <param name="Commit">The commit to the metadata, with the wait for earlier uploads of the partition.</param>
/// <param name="Answer">From the acknowledgement until the front end wrote its response.</param>
public readonly record struct AppendSteps(long Queue, long LogSync, long Upload, long Commit, long Answer)
{
    /// <summary>The time of all steps.</summary>
    public long Total => Queue + LogSync + Upload + Commit + Answer;

    /// <summary>Adds each step.</summary>
    public AppendSteps Add(in AppendSteps other) =>
        new(Queue + other.Queue, LogSync + other.LogSync, Upload + other.Upload, Commit + other.Commit, Answer + other.Answer);
}

/// <summary>The time that an acknowledged batch has taken. The engine's own object of the batch implements it, so it costs no allocation.</summary>
public interface IAppendTiming
{
    /// <summary>The steps up to the acknowledgement.</summary>
    AppendSteps Steps { get; }

    /// <summary>Ends the last step and counts the append. A front end calls it when it writes the response. Only the first call counts.</summary>
    void Answered();
}
