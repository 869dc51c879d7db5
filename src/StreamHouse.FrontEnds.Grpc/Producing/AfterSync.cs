using System.Runtime.CompilerServices;
using StreamHouse.Contracts.Threading;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>Awaits an append, and resumes on the thread that has synced it. See <see cref="SyncingThread"/>.</summary>
internal readonly struct AfterSync(Task append) : ICriticalNotifyCompletion
{
    public bool IsCompleted => append.IsCompleted;

    public AfterSync GetAwaiter() => this;

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation) => SyncingThread.ContinueAfter(append, continuation);

    public void GetResult() => append.GetAwaiter().GetResult();
}
