namespace StreamHouse.Testing.Faults;

/// <summary>One fault. The lock of its <see cref="AppendFaults"/> guards its changes.</summary>
/// <param name="topic">The topic. Null for all.</param>
/// <param name="failure">How appends fail. Null if they wait.</param>
/// <param name="times">The number of batches that it applies to. Null for no limit.</param>
internal sealed class FaultRule(string? topic, AppendFailure? failure, int? times)
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _hits;

    public AppendFailure? Failure => failure;

    public int Hits => Volatile.Read(ref _hits);

    public Task Reached => _reached.Task;

    public bool Matches(string? name) => (topic is null || topic == name) && _hits < (times ?? int.MaxValue);

    /// <summary>No further batch will reach the fault, so nobody may keep waiting for one.</summary>
    public void End() => _reached.TrySetCanceled();

    public void Hit()
    {
        Interlocked.Increment(ref _hits);
        _reached.TrySetResult();
    }
}
