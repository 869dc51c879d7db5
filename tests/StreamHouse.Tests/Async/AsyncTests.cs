using StreamHouse.Broker.Async;

namespace StreamHouse.Tests.Async;

public class AsyncTests
{
    [Fact]
    public async Task A_signal_set_before_the_wait_is_not_lost_and_counts_once()
    {
        AsyncSignal signal = new(TimeProvider.System);
        signal.Set();
        signal.Set();

        (await signal.WaitAsync(Timeout.InfiniteTimeSpan)).ShouldBeTrue();
        (await signal.WaitAsync(TimeSpan.FromMilliseconds(20))).ShouldBeFalse();
    }

    [Fact]
    public async Task Requests_during_the_preparation_share_the_call_or_its_failure()
    {
        TaskCompletionSource prepared = new();
        SharedCalls<int, string> calls = new(async requests => [.. requests.Select(_ => string.Join(' ', requests))]) { Prepare = () => prepared.Task };
        Task<string>[] refused = [calls.AddAsync(1), calls.AddAsync(2)];
        (TaskCompletionSource failing, prepared) = (prepared, new());
        failing.SetException(new IOException("The database does not respond."));
        foreach (Task<string> request in refused)
        {
            await Should.ThrowAsync<IOException>(request.WaitAsync(Eventually.Limit));
        }

        Task<string[]> joined = Task.WhenAll(calls.AddAsync(3), calls.AddAsync(4));
        prepared.SetResult();

        (await joined.WaitAsync(Eventually.Limit)).ShouldBe(["3 4", "3 4"]);
    }

    [Fact]
    public async Task Preparation_that_throws_at_once_fails_its_requests_and_not_the_later_ones()
    {
        int preparations = 0;
        SharedCalls<int, int> calls = new(async requests => requests)
        {
            Prepare = () => preparations++ == 0 ? throw new IOException("The database does not respond.") : Task.CompletedTask,
        };

        Task<int> first = calls.AddAsync(1);

        first.IsFaulted.ShouldBeTrue();
        (await calls.AddAsync(2).WaitAsync(Eventually.Limit)).ShouldBe(2);
    }

    [Fact]
    public async Task A_signal_wakes_its_waiter_before_the_time_is_up()
    {
        AsyncSignal signal = new(TimeProvider.System);
        Task<bool> waiting = signal.WaitAsync(TimeSpan.FromDays(1));
        waiting.IsCompleted.ShouldBeFalse();

        signal.Set();

        (await waiting.WaitAsync(Eventually.Limit)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_gate_lets_callers_in_in_order_as_others_leave()
    {
        AsyncGate gate = new(2);
        await gate.EnterAsync();
        await gate.EnterAsync();
        Task third = gate.EnterAsync();
        Task fourth = gate.EnterAsync();
        third.IsCompleted.ShouldBeFalse();

        gate.Leave();
        await third.WaitAsync(Eventually.Limit);
        fourth.IsCompleted.ShouldBeFalse();
        gate.Leave();
        await fourth.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task A_wait_for_all_tasks_starts_them_together_and_fails_only_after_the_last_one()
    {
        (await TaskWaits.AllAsync([Task.FromResult(1), Task.FromResult(2)])).ShouldBe([1, 2]);
        TaskCompletionSource<int>[] sources = [new(), new()];
        int started = 0;

        Task<int[]> all = TaskWaits.AllAsync(sources.Select(_ => sources[started++].Task));

        started.ShouldBe(2);
        sources[0].SetException(new IOException("first"));
        all.IsCompleted.ShouldBeFalse();
        sources[1].SetException(new IOException("second"));
        (await Should.ThrowAsync<IOException>(all)).Message.ShouldBe("first");
    }
}
