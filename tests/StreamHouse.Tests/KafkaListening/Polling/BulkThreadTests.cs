using StreamHouse.FrontEnds.Kafka.Polling;

namespace StreamHouse.Tests.KafkaListening.Polling;

public sealed class BulkThreadTests
{
    private readonly BulkThread _bulk = new();

    [Fact]
    public async Task Busy_thread_takes_only_one_successor_from_its_own_step_and_runs_it_afterwards()
    {
        List<string> seen = [];
        using ManualResetEventSlim mayEnd = new();
        TaskCompletionSource began = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _bulk.TryRun(() =>
        {
            began.SetResult();
            mayEnd.Wait(Ct);
            seen.Add($"first {_bulk.TryRun(ended.SetResult)}, second {_bulk.TryRun(() => { })}, ended {ended.Task.IsCompleted}");
        }).ShouldBeTrue();
        await began.Task.WaitAsync(Eventually.Limit, Ct);

        _bulk.TryRun(() => seen.Add("a stranger")).ShouldBeFalse();
        mayEnd.Set();

        await ended.Task.WaitAsync(Eventually.Limit, Ct);
        seen.ShouldBe(["first True, second False, ended False"]);
    }

    [Fact]
    public async Task Idle_thread_ends_and_the_next_step_starts_another()
    {
        Thread first = await RunAsync();

        await Eventually.TrueAsync(() => !first.IsAlive);

        (await RunAsync()).ShouldNotBeSameAs(first);
    }

    private Task<Thread> RunAsync()
    {
        TaskCompletionSource<Thread> ran = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _bulk.TryRun(() => ran.SetResult(Thread.CurrentThread)).ShouldBeTrue();
        return ran.Task.WaitAsync(Eventually.Limit, Ct);
    }
}
