using System.Runtime.CompilerServices;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>Awaits an append, and resumes on the thread that has synced it. See <see cref="CurrentWork.AcknowledgeAfter"/>.</summary>
internal readonly struct AfterSync(Task append) : ICriticalNotifyCompletion
{
    public bool IsCompleted => append.IsCompleted;

    public AfterSync GetAwaiter() => this;

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation) => CurrentWork.AcknowledgeAfter(append, continuation);

    public void GetResult() => append.GetAwaiter().GetResult();
}
