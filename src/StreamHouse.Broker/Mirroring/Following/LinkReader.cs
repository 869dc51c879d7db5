using StreamHouse.Broker.Async;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>Decides which newcomers of a fetcher may read from its broker, and sets <see cref="Follower.IsChecked"/> for them.</summary>
internal delegate Task FollowerCheck<T>(IRemoteLog remote, IRemoteBroker broker, RemoteCluster cluster, List<T> followers, CancellationToken ct);

/// <summary>
/// Reads from one link for followers of one kind. It gives each follower to the <see cref="SourceFetcher{T}"/> of its source's leader, and gets it
/// back after any trouble. Thread-safe.
/// </summary>
internal sealed class LinkReader<T>(IRemoteLog remote, FollowerCheck<T> check, LinkServices services)
    where T : Follower
{
    private static readonly TimeSpan RetryMin = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly List<(T Follower, long Since, TimeSpan Pause)> _idle = [];

    // The followers that each running fetcher has not picked up yet, by broker.
    private readonly Dictionary<int, List<T>> _inboxes = [];
    private readonly AsyncSignal _wake = new(services.Clock);
    private long _receivedBytes;

    public long ReceivedBytes => Volatile.Read(ref _receivedBytes);

    public void CountReceived(int bytes) => Interlocked.Add(ref _receivedBytes, bytes);

    /// <summary>Looks at the idle followers, because one may be wanted now.</summary>
    public void Wake() => _wake.Set();

    /// <summary>Adds a follower that is new, or that a fetcher has returned. A follower waits after a failure.</summary>
    public void Add(T follower, bool hasFailed = false)
    {
        follower.IsChecked = false;
        follower.Failures += hasFailed ? 1 : 0;
        TimeSpan pause = hasFailed ? RetryMin * Math.Pow(2, Math.Min(follower.Failures, 10)) : TimeSpan.Zero;
        lock (_lock)
        {
            _idle.Add((follower, services.Clock.GetTimestamp(), pause < RetryMax ? pause : RetryMax));
        }
        _wake.Set();
    }

    /// <summary>Returns a fetcher's newcomers. If there are none and <paramref name="isEnding"/>, or if it has failed, it is removed.</summary>
    public List<T> TakeInbox(int broker, bool isEnding, bool hasFailed = false)
    {
        lock (_lock)
        {
            Invariant.Check(_inboxes.TryGetValue(broker, out List<T>? inbox), "A running fetcher has an inbox.", services.Loops.Latch);
            List<T> newcomers = [.. inbox];
            inbox.Clear();
            _ = (hasFailed || (isEnding && newcomers.Count == 0)) && _inboxes.Remove(broker);
            return newcomers;
        }
    }

    public async Task RunAsync(CancellationToken ct)
    {
        await using CancellationTokenRegistration stop = ct.UnsafeRegister(static s => ((AsyncSignal)s!).Set(), _wake);
        while (!ct.IsCancellationRequested)
        {
            List<T> due = TakeDue(out TimeSpan wait);
            await (due.Count == 0 ? _wake.WaitAsync(wait) : RouteAsync(due, ct));
        }
    }

    private List<T> TakeDue(out TimeSpan wait)
    {
        List<T> due = [];
        TimeSpan soonest = TimeSpan.MaxValue;
        lock (_lock)
        {
            _idle.RemoveAll(idle =>
            {
                if (!idle.Follower.IsWanted)
                {
                    return idle.Follower.IsEnded;
                }

                // Followers that failed together are routed together.
                TimeSpan left = idle.Pause - services.Clock.GetElapsedTime(idle.Since);
                if (left > RetryMin)
                {
                    soonest = left < soonest ? left : soonest;
                    return false;
                }
                due.Add(idle.Follower);
                return true;
            });
        }
        wait = soonest == TimeSpan.MaxValue ? Timeout.InfiniteTimeSpan : soonest;
        return due;
    }

    private async Task RouteAsync(List<T> followers, CancellationToken ct)
    {
        ILookup<string, RemoteTopic> topics;
        try
        {
            topics = (await remote.DescribeAsync([.. followers.Select(f => f.Source.Topic).Distinct()], ct)).Topics.ToLookup(t => t.Name);
        }
        catch (Exception e)
        {
            followers.ForEach(follower => Return(follower, e.Message));
            if (e is LinkException)
            {
                return;
            }
            throw;
        }
        List<int> opened = [];
        foreach (T follower in followers)
        {
            Invariant.Check(!follower.IsChecked, "A follower is checked again on each connection.", services.Loops.Latch);
            if (SourceFetcher<T>.FindLeader(topics, follower, out string? problem) is not { } leader)
            {
                Return(follower, problem!);
                continue;
            }
            lock (_lock)
            {
                if (_inboxes.TryAdd(leader.Broker, []))
                {
                    opened.Add(leader.Broker);
                }
                _inboxes[leader.Broker].Add(follower);
            }
        }
        opened.ForEach(broker => services.Tasks.Add(new SourceFetcher<T>(this, remote, broker, check, services).RunAsync(ct)));
    }

    /// <summary>Takes back a follower that could not read.</summary>
    public void Return(T follower, string problem)
    {
        follower.Stall(MirroringState.Waiting, problem);
        Add(follower, hasFailed: true);
    }
}
