using System.Runtime.CompilerServices;

namespace StreamHouse.Threads;

/// <summary>
/// Lets code say what kind of work follows: long work, a chain of short steps, or an acknowledgement. That is all that the engine knows of threads.
/// In a simulation, none of it has any effect.
/// </summary>
public static class CurrentWork
{
    /// <summary>Whether all topics wait for this work to end.</summary>
    public static bool MustBeShort => SharedThread.IsCurrent;

    /// <summary>Whether this work is a step of a chain.</summary>
    public static bool IsChained => SharedThread.Role == ThreadRole.Chain || IsJoined;

    private static bool IsJoined => SynchronizationContext.Current == SharedThread.Steps;

    /// <summary>Resumes where nobody waits, which is the pool. The method's later awaits do not return.</summary>
    public static ConfiguredTaskAwaitable MayBeLongAsync() =>
        Task.CompletedTask.ConfigureAwait(MustBeShort ? ConfigureAwaitOptions.ForceYielding : ConfigureAwaitOptions.None);

    /// <summary>Makes the later awaits of an asynchronous method resume in a chain, and those of the methods that it calls.</summary>
    /// <remarks>Its caller keeps its own context. A simulation keeps its context too.</remarks>
    public static void JoinChain()
    {
        if (SynchronizationContext.Current is null || MustBeShort)
        {
            SynchronizationContext.SetSynchronizationContext(SharedThread.Steps);
        }
    }

    /// <summary>Keeps the tasks that begin before the result is disposed out of the chain. Use it around calls that can start a loop.</summary>
    public static ChainPause PauseChain()
    {
        bool isJoined = IsJoined;
        if (isJoined)
        {
            SynchronizationContext.SetSynchronizationContext(null);
        }
        return new(isJoined);
    }

    /// <summary>Makes the rest of a joined method the first step of a new chain. No continuation waits for that step, so it may be long.</summary>
    public static NewChain BeginChainAsync() => new(IsJoined);

    /// <summary>Acknowledges an append after its task, if possible on the thread that has synced it.</summary>
    /// <param name="task">The task.</param>
    /// <param name="continuation">Must be short, and must neither block nor throw.</param>
    public static void AcknowledgeAfter(Task task, Action continuation)
    {
        ArgumentNullException.ThrowIfNull(task);
        SynchronizationContext? own = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(SharedThread.Acknowledgements);
        task.GetAwaiter().UnsafeOnCompleted(continuation);
        SynchronizationContext.SetSynchronizationContext(own);
    }

    /// <summary>Promises that the caller of the next reads only notes their results, and neither blocks nor resumes others inline.</summary>
    public static BriefCaller ResumeBriefly() => BriefCaller.Begin();
}

/// <summary>The result of <see cref="CurrentWork.PauseChain"/>.</summary>
public readonly ref struct ChainPause(bool wasJoined) : IDisposable
{
    /// <summary>Joins the chain again.</summary>
    public void Dispose()
    {
        if (wasJoined)
        {
            SynchronizationContext.SetSynchronizationContext(SharedThread.Steps);
        }
    }
}

/// <summary>The awaiter of <see cref="CurrentWork.BeginChainAsync"/>.</summary>
public readonly record struct NewChain(bool IsJoined) : ICriticalNotifyCompletion
{
    /// <summary>Outside a chain, the method just continues.</summary>
    public bool IsCompleted => !IsJoined;

    /// <summary>Returns itself.</summary>
    public NewChain GetAwaiter() => this;

    /// <inheritdoc/>
    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    /// <inheritdoc/>
    public void UnsafeOnCompleted(Action continuation) => SharedThread.BeginChain(static rest => ((Action)rest!)(), continuation);

    /// <summary>Has no result.</summary>
    public void GetResult()
    {
    }
}
