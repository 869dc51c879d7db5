using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Broker.Transactions;

/// <summary>Lets the claims of one producer epoch share a write, while they wait for the turn of their transactional id. Thread-safe.</summary>
/// <param name="add">Adds partitions to the open transaction, and returns its number. It takes the partitions when its turn has come.</param>
internal sealed class JoinedClaims(Func<string, ProducerIdentity, Func<List<TopicPartition>>, Task<int>> add)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string, ProducerIdentity), Round> _waiting = [];

    public Task<int> AddAsync(string id, ProducerIdentity producer, TopicPartition partition)
    {
        Round? round;
        lock (_lock)
        {
            if (_waiting.TryGetValue((id, producer), out round))
            {
                round.Partitions.Add(partition);
                return round.Task;
            }
            _waiting[(id, producer)] = round = new() { Partitions = { partition } };
        }
        _ = RunAsync(id, producer, round);
        return round.Task;
    }

    private async Task RunAsync(string id, ProducerIdentity producer, Round round)
    {
        try
        {
            round.SetResult(await add(id, producer, Close));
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

    private sealed class Round() : TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public List<TopicPartition> Partitions { get; } = [];
    }
}
