using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>
/// Lets the claims of one producer epoch share a write, while they wait for the turn of their transactional id. The first claim of a transaction
/// also waits a moment for those that usually come with it. Thread-safe.
/// </summary>
/// <param name="clock">Limits that wait.</param>
/// <param name="add">Adds partitions to the open transaction, and returns its number. It takes the partitions when its turn has come.</param>
internal sealed class JoinedClaims(TimeProvider clock, Func<string, ProducerIdentity, Func<List<TopicPartition>>, Task<int>> add)
{
    public const int HabitsMax = 1024;

    public static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(3);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string, ProducerIdentity), Round> _waiting = [];
    private readonly Dictionary<string, ClaimHabit> _habits = new(StringComparer.Ordinal);

    public Task<int> AddAsync(string id, ProducerIdentity producer, TopicPartition partition)
    {
        Round? round;
        bool isFirst, expectsMore;
        lock (_lock)
        {
            ClaimHabit? habit = _habits.GetValueOrDefault(id);
            habit?.NoteClaim(producer);
            expectsMore = habit?.ExpectsMore ?? false;
            isFirst = !_waiting.TryGetValue((id, producer), out round);
            _waiting[(id, producer)] = round ??= new();
            round.Partitions.Add(partition);
        }
        if (!expectsMore)
        {
            round.Gathered.TrySetResult();
        }
        if (isFirst)
        {
            _ = RunAsync(id, producer, round);
        }
        return round.Task;
    }

    private async Task RunAsync(string id, ProducerIdentity producer, Round round)
    {
        try
        {
            await GatherAsync(id, round);
            int number = await add(id, producer, Close);
            NoteWritten(id, producer);
            round.SetResult(number);
        }
        catch (Exception e)
        {
            Close();
            round.TrySetException(e);
        }

        List<TopicPartition> Close()
        {
            lock (_lock)
            {
                if (_waiting.GetValueOrDefault((id, producer)) == round)
                {
                    _waiting.Remove((id, producer));
                }
                return round.Partitions;
            }
        }
    }

    private async Task GatherAsync(string id, Round round)
    {
        try
        {
            await round.Gathered.Task.WaitAsync(WaitMax, clock);
        }
        catch (TimeoutException)
        {
            lock (_lock)
            {
                _habits.GetValueOrDefault(id)?.NoteWaitInVain();
            }
        }
    }

    // Only a stored claim creates a habit, so refused ids take no memory.
    private void NoteWritten(string id, ProducerIdentity producer)
    {
        lock (_lock)
        {
            if (_habits.TryGetValue(id, out ClaimHabit? habit))
            {
                habit.NoteWritten(producer);
                return;
            }
            if (_habits.Count >= HabitsMax)
            {
                ForgetUnused();
            }
            if (_habits.Count < HabitsMax)
            {
                _habits.Add(id, new());
            }
        }
    }

    private void ForgetUnused()
    {
        foreach ((string id, ClaimHabit habit) in _habits)
        {
            if (!habit.IsUsed)
            {
                _habits.Remove(id);
            }
            habit.IsUsed = false;
        }
    }

    private sealed class Round() : TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public List<TopicPartition> Partitions { get; } = [];

        /// <summary>Completes when no further claim is expected.</summary>
        public TaskCompletionSource Gathered { get; } = new();
    }
}
