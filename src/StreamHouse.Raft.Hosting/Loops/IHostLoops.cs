namespace StreamHouse.Raft.Hosting.Loops;

/// <summary>The time and the threads of a host.</summary>
internal interface IHostLoops
{
    TimeProvider Clock { get; }

    /// <param name="kind">What the loop does.</param>
    /// <param name="step">Does some work, and returns the delay until its next call. It never throws.</param>
    IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step);
}

/// <summary>Calls one step again and again, never twice at once.</summary>
internal interface IHostLoop
{
    void Start();

    /// <summary>Ends the present delay, or else the next one.</summary>
    void Wake();

    /// <summary>Runs one step on the caller's thread, and ignores its delay. Returns false if another step runs, or after the stop.</summary>
    bool TryStepHere() => false;

    /// <summary>Waits for the present step. No further one follows.</summary>
    void Stop();
}

internal enum HostLoopKind
{
    /// <summary>The only timer of a node. It has a loop of its own, so that a busy worker does not delay heartbeats.</summary>
    Clock,
    Groups,
    Log,
}
