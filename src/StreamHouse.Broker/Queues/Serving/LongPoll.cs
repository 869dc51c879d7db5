using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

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
    private readonly BrokerErrorCode[] _settled = new BrokerErrorCode[request.Settlements.Count];
    private readonly int[] _places = new int[request.Settlements.Count];
    private readonly List<TakenRecords> _taken = new(1);
    private bool _hasSettled;
    private bool _hasPaused;
    private long _records;
    private int _bytes;

    private TimeSpan Elapsed => services.Clock.GetElapsedTime(_began);

    private TimeSpan Left => TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((request.Wait - Elapsed).TotalMilliseconds)));

    // The usual take waits only here, for its commit. Each further method that waited with it would cost an allocation.
    public async Task<TakeResult> RunAsync(CancellationToken ct)
    {
        if (forwards)
        {
            await CurrentWork.MayBeLongAsync();
        }

        _settled.AsSpan().Fill(BrokerErrorCode.NotLeader);
        TimeSpan waited;
        do
        {
            _taken.Clear();
            _hasPaused = false;
            int reserved = await ReserveAsync(ct);
            waited = Elapsed;
            try
            {
                foreach ((ClusterNode? leader, IReadOnlyList<TopicPartition> led) in reserved > 0 ? ByLeader() : [])
                {
                    QueueCall call = CallFor(leader, led, reserved);
                    QueueAnswer answer = await routes.ExchangeAsync(leader, call);
                    Add(call, answer);
                    if (_records > 0 && (answer.IsComplete || Elapsed - waited > GatherMax))
                    {
                        break;
                    }
                }
            }
            finally
            {
                request.Budget?.Release(reserved - _bytes);
            }

            if (!_hasSettled && Array.IndexOf(_settled, BrokerErrorCode.NotLeader) >= 0)
            {
                await routes.SettleRestAsync(request.Group, request.Settlements, _settled, ct);
            }

            _hasSettled = true;
        }
        while (_bytes == 0 && await AwaitNextTryAsync(ct));

        return new TakeResult(_settled, _taken) { Waited = waited, Budget = request.Budget };
    }

    // Whether waiting cannot help a partition with this error.
    private bool IsFinal(TakenRecords failed) => !failed.Error.IsRetriable() || (!forwards && !routes.Leads(failed.Partition));

    private ClusterNode? LeaderOf(TopicPartition partition) => forwards ? routes.LeaderOf(partition) : null;

    private async ValueTask<int> ReserveAsync(CancellationToken ct)
    {
        int wanted = (int)Math.Clamp(Math.Min(request.Terms.BytesMax, (long)request.Terms.RecordsMax * RecordBytesMax), 1, BytesMax);
        if (request.Budget is not { } budget)
        {
            return wanted;
        }

        try
        {
            // Settlements must not wait for memory, because their locks run.
            int granted = await budget.ReserveAsync(wanted, _hasSettled || _settled.Length == 0 ? Left : TimeSpan.Zero, ct);
            budget.Release(Math.Max(0, granted - wanted));
            return Math.Min(wanted, granted);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return 0;
        }
    }

    private QueueCall CallFor(ClusterNode? leader, IReadOnlyList<TopicPartition> led, int bytesMax)
    {
        int count = 0;
        for (int i = 0; i < _places.Length && !_hasSettled; i++)
        {
            if (IsFor(i, leader))
            {
                _places[count++] = i;
            }
        }

        return new QueueCall(request.Group, led)
        {
            Settlements = count == _places.Length ? request.Settlements : Array.ConvertAll(_places[..count], i => request.Settlements[i]),
            Take = request.Terms with { RecordsMax = (int)(request.Terms.RecordsMax - _records), BytesMax = bytesMax - _bytes },
            HasRecords = _records > 0,
            EndsWithLeader = !forwards,
        };
    }

    private void Add(QueueCall call, QueueAnswer answer)
    {
        routes.NoteOutcomes(call, answer, _places, _settled);
        _hasPaused |= answer.HasPaused && answer.Taken.Count == 0;
        for (int i = 0; i < answer.Taken.Count; i++)
        {
            TakenRecords taken = answer.Taken[i];
            _taken.Add(Explained(taken));
            _bytes += taken.Batches.Length;
            _records += taken.CountRecords();
        }
    }

    // Returns false if the request ends without records.
    private async Task<bool> AwaitNextTryAsync(CancellationToken ct)
    {
        bool isOver = (Left == TimeSpan.Zero && !_hasPaused) || services.Stopping.IsCancellationRequested;
        if (isOver || _taken.Exists(IsFinal) || request.Terms.RecordsMax <= 0)
        {
            return false;
        }

        await CurrentWork.MayBeLongAsync();
        if (!_hasPaused)
        {
            await AwaitReadyAsync(ct);
        }
        AddNewPartitions();
        return !ct.IsCancellationRequested;
    }

    private void AddNewPartitions()
    {
        int known = request.Partitions.Count;
        if (request.FollowsTopic && services.Topics.Find(request.Partitions[0].Topic) is { } topic && topic.Partitions > known)
        {
            IEnumerable<TopicPartition> added = Enumerable.Range(known, topic.Partitions - known).Select(i => new TopicPartition(topic.Id, i));
            request = request with { Partitions = [.. request.Partitions, .. added] };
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
