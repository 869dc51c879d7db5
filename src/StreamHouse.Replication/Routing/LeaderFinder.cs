using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Routing;

/// <summary>A node that has said that it leads.</summary>
internal sealed record KnownLeader(CallTarget Target, long Term)
{
    /// <summary>Cancelled when a later term has a leader. It has no timer, so it is never disposed.</summary>
    public CancellationTokenSource Replaced { get; } = new();
}

/// <summary>Learns the leader of the metadata from Raft, or asks the seated nodes and the seeds while it has a reason. Thread-safe.</summary>
internal sealed class LeaderFinder(Greeter greeter, RosterBook book, NodeTasks tasks)
{
    /// <summary>Calls wait this long for an election. After that they fail quickly, until a leader is found.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RoundGap = TimeSpan.FromMilliseconds(40);
    private static readonly TimeSpan SlowRoundGap = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly AsyncSignal _wake = new(tasks.Clock);
    private readonly DoubtPace _pace = new(tasks.Clock);
    private readonly HashSet<string> _asked = [];
    private readonly Dictionary<int, long> _heardAt = [];
    private TaskCompletionSource<KnownLeader> _found = NewWait();
    private KnownLeader? _last;
    private long _lostAt = tasks.Clock.GetTimestamp();
    private bool _hasWarned;

    /// <summary>How long this process has known no leader. Zero while it knows one.</summary>
    public TimeSpan LostFor
    {
        get
        {
            lock (_lock)
            {
                return _found.Task.IsCompleted ? TimeSpan.Zero : tasks.Clock.GetElapsedTime(_lostAt);
            }
        }
    }

    public void Start()
    {
        _lostAt = tasks.Clock.GetTimestamp();
        tasks.Repeat("search for the leader", _wake, SearchAsync);
    }

    /// <summary>Whether a node has answered the search in the last seconds.</summary>
    public bool HasHeard(int id)
    {
        lock (_lock)
        {
            return _heardAt.TryGetValue(id, out long at) && tasks.Clock.GetElapsedTime(at) < Greeter.Timeout;
        }
    }

    /// <exception cref="MetadataUnavailableException">No leader was found in time.</exception>
    public async ValueTask<KnownLeader> FindAsync(CancellationToken ct)
    {
        Task<KnownLeader> found;
        lock (_lock)
        {
            found = _found.Task;
        }
        if (!found.IsCompleted)
        {
            TimeSpan rest = Patience - LostFor;
            using CancellationTokenSource late = new(rest > ShortWait ? rest : ShortWait, tasks.Clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, ct, tasks.Stopping);
            if (!await found.EndsAsync(either.Token))
            {
                ct.ThrowIfCancellationRequested();
                throw new MetadataUnavailableException(
                    "This server reaches no leader of the metadata. A majority of the voters must run and reach each other.");
            }
        }
        return await found;
    }

    /// <summary>Asks the nodes now, because Raft has seen a change.</summary>
    public void Doubt()
    {
        lock (_lock)
        {
            _pace.Reset();
        }
        _wake.Set();
    }

    /// <summary>Asks the nodes because the leader is slow, but less often the longer that lasts.</summary>
    public void NoteSlowCall()
    {
        lock (_lock)
        {
            if (!_pace.TrySearch())
            {
                return;
            }
        }
        _wake.Set();
    }

    /// <summary>Sends no further call to a leader until it has answered a search.</summary>
    public void Forget(KnownLeader leader)
    {
        lock (_lock)
        {
            if (_found.Task.IsCompleted && ReferenceEquals(_last, leader))
            {
                (_found, _lostAt) = (NewWait(), tasks.Clock.GetTimestamp());
            }
        }
        _wake.Set();
    }

    /// <summary>Learns from any card of this cluster.</summary>
    public void Hear(NodeCard card, string address)
    {
        if (card.Cluster != book.Cluster || card.Id == 0)
        {
            return;
        }
        lock (_lock)
        {
            _heardAt[card.Id] = tasks.Clock.GetTimestamp();
        }
        Follow(new(address, card.Id), card.Name, card.LeadsTerm);
    }

    /// <summary>Sends the calls to the winner of a term, unless a later one is known. A winner holds them until its tenure begins.</summary>
    public void Follow(CallTarget leader, string name, long term)
    {
        KnownLeader? replaced = null;
        lock (_lock)
        {
            if (term == 0 || term < _last?.Term || (term == _last?.Term && _found.Task.IsCompleted))
            {
                return;
            }
            if (term != _last?.Term)
            {
                tasks.Logger.LeaderFound(name, term);
                (replaced, _last) = (_last, new(leader, term));
            }
            _last = _last with { Target = leader };
            _found = _found.Task.IsCompleted ? NewWait() : _found;
            _found.SetResult(_last);
            _hasWarned = false;
        }
        replaced?.Replaced.Cancel();
    }

    private static TaskCompletionSource<KnownLeader> NewWait() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Each address has its own call, so that one that hangs delays no other.
    private async Task<TimeSpan> SearchAsync(CancellationToken ct)
    {
        foreach (CallTarget target in greeter.ListTargets(onlySeated: true))
        {
            lock (_lock)
            {
                if (!_asked.Add(target.Address))
                {
                    continue;
                }
            }
            _ = tasks.Run("search for the leader", token => AskAsync(target, token));
        }
        await tasks.DelayAsync(LostFor < Patience ? RoundGap : SlowRoundGap, ct);
        if (LostFor > Patience && book.HasEntered && !_hasWarned)
        {
            _hasWarned = true;
            tasks.Logger.NoLeader();
        }
        return LostFor > TimeSpan.Zero ? TimeSpan.Zero : Timeout.InfiniteTimeSpan;
    }

    private async Task AskAsync(CallTarget target, CancellationToken ct)
    {
        try
        {
            if ((await greeter.GreetAsync(target, ct)).Card is { } card)
            {
                Hear(card, target.Address);
            }
        }
        finally
        {
            lock (_lock)
            {
                _asked.Remove(target.Address);
            }
        }
    }
}
