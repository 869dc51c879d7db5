namespace StreamHouse.Cli.Producing;

/// <summary>Tells the user why records wait, long before their delivery times out.</summary>
internal sealed class StallNotice : IAsyncDisposable
{
    /// <summary>Reasons name their partition, so one stall can have thousands.</summary>
    private const int ReasonsMax = 3;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _ended = new();
    private readonly Task _watching;

    /// <param name="count">Returns how many records were sent, and how many of them have an outcome.</param>
    /// <param name="explain">Returns the cause of a stall, or null if it knows none.</param>
    /// <param name="retries">The errors after which the producer has sent a batch again.</param>
    /// <param name="error">Gets each cause once.</param>
    public StallNotice(Func<(long Sent, long Done)> count, Func<CancellationToken, Task<string?>> explain, RetryReasons retries, TextWriter error) =>
        _watching = WatchAsync(count, explain, retries, error);

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
    }

    private async Task WatchAsync(
        Func<(long Sent, long Done)> count, Func<CancellationToken, Task<string?>> explain, RetryReasons retries, TextWriter error)
    {
        string? told = null;
        HashSet<string> reasons = [];
        while (true)
        {
            long sent = count().Sent;
            await Task.Delay(Interval, _ended.Token);
            string? reason = retries.Take();
            if (count().Done >= sent)
            {
                told = null;
                reasons.Clear();
                continue;
            }
            if (await explain(_ended.Token) is { } cause && cause != told)
            {
                await error.WriteLineAsync($"streamctl: Records wait for their acknowledgement. {told = cause}");
            }
            if (reason is not null && reasons.Count < ReasonsMax && reasons.Add(reason))
            {
                await error.WriteLineAsync($"streamctl: Still trying. The last attempt failed: {reason}");
            }
        }
    }
}
