using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>
/// Serves one <see cref="TakeRequest"/>. It takes from one leader after another. Without records, it waits for all of them at once.
/// </summary>
/// <param name="services">The server's parts.</param>
/// <param name="routes">Reaches the leaders.</param>
/// <param name="request">The request. Its partitions are in the order in which to try them.</param>
/// <param name="forwards">Whether to take from other servers.</param>
internal sealed class LongPoll(QueueServices services, QueueRoutes routes, TakeRequest request, bool forwards)
{
    private const int BytesMax = 2 << 20;

    // A take holds its memory until its commit. So one of few records asks for little, and many can share that commit.
    private const int RecordBytesMax = 128 << 10;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    // A leader that hangs does not say when its partitions have moved.
    private static readonly TimeSpan WaitStep = TimeSpan.FromSeconds(5);

    // The locks of the first records already run while further leaders are asked.
    private static readonly TimeSpan GatherMax = TimeSpan.FromMilliseconds(250);

    private readonly long _began = services.Clock.GetTimestamp();
    private readonly BrokerErrorCode[] _settled = [.. request.Settlements.Select(static _ => BrokerErrorCode.NotLeader)];
    private readonly List<TakenRecords> _taken = [];
    private bool _hasSettled;
    private bool _hasPaused;
    private int _bytes;

    private TimeSpan Elapsed => services.Clock.GetElapsedTime(_began);

    private TimeSpan Left => TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((request.Wait - Elapsed).TotalMilliseconds)));

    public async Task<TakeResult> RunAsync(CancellationToken ct)
    {
        TimeSpan waited;
        while (true)
        {
            waited = Elapsed;
            await TakeWithinBudgetAsync(ct);
            if (!_hasSettled)
            {
                _hasSettled = true;
                await routes.SettleRestAsync(request.Group, request.Settlements, _settled, ct);
            }
            bool isOver = (Left == TimeSpan.Zero && !_hasPaused) || services.Stopping.IsCancellationRequested;
            if (isOver || _bytes > 0 || _taken.Exists(IsFinal) || request.Terms.RecordsMax <= 0)
            {
                break;
            }
            await (_hasPaused ? Task.CompletedTask : AwaitReadyAsync(ct));
            if (ct.IsCancellationRequested)
            {
                break;
            }
        }
        return new TakeResult(_settled, _taken) { Waited = waited, Budget = request.Budget };
    }

    // Whether waiting cannot help a partition with this error.
    private bool IsFinal(TakenRecords failed) => !failed.Error.IsRetriable() || (!forwards && !routes.Leads(failed.Partition));

    private ClusterNode? LeaderOf(TopicPartition partition) => forwards ? routes.LeaderOf(partition) : null;

    private async Task TakeWithinBudgetAsync(CancellationToken ct)
    {
        _taken.Clear();
        _hasPaused = false;
        int wanted = (int)Math.Clamp(Math.Min(request.Terms.BytesMax, (long)request.Terms.RecordsMax * RecordBytesMax), 1, BytesMax);
        int reserved = 0;
        try
        {
            // Settlements must not wait for memory, because their locks run.
            TimeSpan wait = _hasSettled || _settled.Length == 0 ? Left : TimeSpan.Zero;
            int granted = request.Budget is { } budget ? await budget.ReserveAsync(wanted, wait, ct) : wanted;
            reserved = Math.Min(wanted, granted);
            request.Budget?.Release(granted - reserved);
            await (reserved > 0 ? TakeAsync(reserved) : Task.CompletedTask);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
        }
        finally
        {
            request.Budget?.Release(reserved - _bytes);
        }
    }

    private async Task TakeAsync(int bytesMax)
    {
        (TimeSpan began, long records) = (Elapsed, 0);
        foreach ((ClusterNode? leader, IReadOnlyList<TopicPartition> led) in ByLeader())
        {
            QueueCall call = new(request.Group, led)
            {
                Take = request.Terms with { RecordsMax = (int)(request.Terms.RecordsMax - records), BytesMax = bytesMax - _bytes },
                HasRecords = records > 0,
            };
            int[] chosen = _hasSettled ? [] : [.. Enumerable.Range(0, _settled.Length).Where(i => IsFor(i, leader))];
            QueueAnswer answer = await routes.ExchangeAsync(leader, call, request.Settlements, chosen, _settled);
            foreach (TakenRecords taken in answer.Taken)
            {
                _taken.Add(Explained(taken));
                _bytes += taken.Batches.Length;
                records += taken.Ranges.Sum(static range => range.Last + 1 - range.First);
            }
            _hasPaused |= answer.HasPaused && answer.Taken.Count == 0;
            if (records > 0 && (answer.IsComplete || Elapsed - began > GatherMax))
            {
                return;
            }
        }
    }

    private (ClusterNode?, IReadOnlyList<TopicPartition>)[] ByLeader() => forwards
        ? [.. request.Partitions.GroupBy(routes.LeaderOf).Select(static led => (led.Key, (IReadOnlyList<TopicPartition>)[.. led]))]
        : [(null, request.Partitions)];

    private bool IsFor(int settlement, ClusterNode? leader) => _settled[settlement] == BrokerErrorCode.NotLeader
        && routes.LeaderOf(request.Settlements[settlement].Partition)?.Incarnation == leader?.Incarnation;

    private TakenRecords Explained(TakenRecords taken) =>
        taken.Error != BrokerErrorCode.None && services.Topics.ExplainNotLed(taken.Partition) is (not BrokerErrorCode.NotLeader and var code, var why)
            ? taken with { Error = code, Message = why }
            : taken;

    private async Task AwaitReadyAsync(CancellationToken ct)
    {
        TimeSpan step = _taken.Count > 0 ? RetryPause : WaitStep;
        TimeSpan wait = Left < step ? Left : step;
        ILookup<ClusterNode?, TopicPartition> leaders = request.Partitions.Except(_taken.Select(static t => t.Partition)).ToLookup(LeaderOf);
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(ct, services.Stopping);
        TaskCompletionSource first = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // This server waits even without partitions, so that the wait ends in time while a leader hangs.
        foreach (ClusterNode? leader in leaders.Select(static led => led.Key).Union([null]))
        {
            _ = WaitAtAsync(leader, new QueueCall(request.Group, [.. leaders[leader]]) { Wait = wait }, first, woken.Token);
        }
        await first.Task;
        woken.Cancel();
        if (_taken.Count > 0)
        {
            await services.Cluster.ReadAsync();
        }
    }

    private async Task WaitAtAsync(ClusterNode? leader, QueueCall call, TaskCompletionSource first, CancellationToken ct)
    {
        try
        {
            await routes.AskAsync(leader, call, ct);
        }
        catch (BrokerException)
        {
            // The next take reports it.
        }
        finally
        {
            first.TrySetResult();
        }
    }
}
