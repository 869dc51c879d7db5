using System.Collections.Concurrent;
using StreamHouse.Tests.Support;
using StreamHouse.Threads;

namespace StreamHouse.Tests.Async;

/// <summary>Chains of continuations, on real threads.</summary>
public sealed class ChainTests
{
    private static int Here => Environment.CurrentManagedThreadId;

    [Fact]
    public async Task Chain_runs_what_its_step_completes_but_only_after_that_step()
    {
        TaskCompletionSource signal = NewSignal();
        Task<int> joined = await Task.Run(() => Task.FromResult(JoinAsync(signal.Task)), Ct);
        bool ranInline = true;

        int thread = await OnThreadAsync(() => SharedThread.RunChain(
            _ =>
            {
                signal.SetResult();
                ranInline = joined.IsCompleted;
            },
            null));

        (ranInline, await joined).ShouldBe((false, thread));
    }

    [Fact]
    public async Task Thread_outside_a_chain_runs_no_continuation()
    {
        TaskCompletionSource signal = new();
        Task<int> joined = await Task.Run(() => Task.FromResult(JoinAsync(signal.Task)), Ct);

        int thread = await OnThreadAsync(() =>
        {
            signal.SetResult();
            joined.Wait(Eventually.Limit);
        });

        (await joined).ShouldNotBe(thread);
    }

    [Fact]
    public async Task Caller_of_a_joined_method_stays_outside_the_chain() => (await Task.Run(
        async () =>
        {
            TaskCompletionSource signal = NewSignal();
            Task joined = JoinAsync(signal.Task);
            bool wasShared = CurrentWork.MustBeShort;
            signal.SetResult();
            await joined;
            return wasShared || CurrentWork.MustBeShort;
        },
        Ct)).ShouldBeFalse();

    [Fact]
    public async Task Long_work_leaves_a_chain_for_good() => (await Task.Run(
        async () =>
        {
            CurrentWork.JoinChain();
            await CurrentWork.MayBeLongAsync();
            await Task.Yield();
            return CurrentWork.MustBeShort;
        },
        Ct)).ShouldBeFalse();

    [Fact]
    public async Task One_run_takes_a_limited_number_of_continuations()
    {
        TaskCompletionSource signal = NewSignal();
        Task<int>[] joined = await Task.Run(() => Enumerable.Range(0, 3 * SharedThread.StepsMax).Select(_ => JoinAsync(signal.Task)).ToArray(), Ct);

        int thread = await OnThreadAsync(() =>
        {
            SharedThread.RunChain(_ => signal.SetResult(), null);
            Task.WaitAll(joined, Eventually.Limit);
        });

        (await Task.WhenAll(joined)).Count(other => other == thread).ShouldBe(SharedThread.StepsMax - 1);
    }

    [Fact]
    public async Task Waiting_continuations_do_not_wait_for_a_step_that_begins_anew()
    {
        TaskCompletionSource signal = NewSignal();
        Task<int> waiting = await Task.Run(() => Task.FromResult(JoinAsync(signal.Task)), Ct);
        Task<bool>? slow = null;

        await OnThreadAsync(() => SharedThread.RunChain(_ => slow = WaitAnewAsync(), null));

        (await slow!).ShouldBeTrue();

        async Task<bool> WaitAnewAsync()
        {
            signal.SetResult();
            await CurrentWork.BeginChainAsync();
            return ((IAsyncResult)waiting).AsyncWaitHandle.WaitOne(Eventually.Limit);
        }
    }

    [Fact]
    public void Simulation_keeps_its_thread() => OneThread.Run(async () =>
    {
        (int thread, SynchronizationContext? context) = (Here, SynchronizationContext.Current);

        CurrentWork.JoinChain();
        await CurrentWork.BeginChainAsync();

        (Here, SynchronizationContext.Current).ShouldBe((thread, context));
    });

    [Fact]
    public async Task No_work_waits_for_busy_spare_threads()
    {
        using CountdownEvent begun = new(SpareThreads.CountMax + 2);
        ConcurrentBag<bool> sawAll = [];

        for (int i = 0; i < begun.InitialCount; i++)
        {
            SpareThreads.Run(() =>
            {
                begun.Signal();
                sawAll.Add(begun.Wait(Eventually.Limit));
            });
        }

        await Eventually.TrueAsync(() => sawAll.Count == begun.InitialCount);
        sawAll.ShouldNotContain(false);
    }

    [Fact]
    public async Task Spare_threads_run_the_work_of_many_threads_once()
    {
        int[] runs = new int[20_000];

        Parallel.For(0, runs.Length, i => SpareThreads.Run(() => Interlocked.Increment(ref runs[i])));

        await Eventually.TrueAsync(() => !runs.Contains(0));
        runs.Max().ShouldBe(1);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static async Task<int> JoinAsync(Task signal)
    {
        CurrentWork.JoinChain();
        await signal;
        return Here;
    }

    private static Task<int> OnThreadAsync(Action work) => Task.Factory.StartNew(
        () =>
        {
            work();
            return Here;
        },
        Ct, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
