using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>Checks the histories that a subscription begins with, and names those of the offsets that it hands out.</summary>
internal sealed class SubscribedHistories(IPartitions partitions)
{
    private const int ChecksAtOnce = 16;

    private readonly Dictionary<int, ReadHistory> _unchecked = [];
    private readonly Dictionary<int, (ReadHistory History, string Text)> _named = [];
    private readonly HashSet<int> _unsent = [];
    private readonly Dictionary<int, (long? Common, BrokerException? Error)> _refused = [];

    /// <summary>Notes the history that the client's offset in a partition belongs to.</summary>
    public void Expect(int partition, string history)
    {
        if (history.Length > 0)
        {
            _unchecked[partition] = ReadHistory.Parse(history);
        }
    }

    /// <summary>Takes in a fetch, before anything of it is sent. The offsets are in the order of its partitions.</summary>
    public async ValueTask FollowAsync(FetchResult result, List<FetchPartition> asked, CancellationToken ct)
    {
        if (_unchecked.Count > 0)
        {
            await CheckAsync(result, asked, ct);
        }
        List<(TopicPartition Partition, long Epoch)>? changed = null;
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            PartitionFetch fetch = result.Partitions[i];
            ReadHistory last = _named.GetValueOrDefault(fetch.Partition.Partition).History;
            long epoch = ReadHistory.EpochOf(fetch, asked[i].Offset);
            if (epoch >= 0 && (last.Mark is null || last.Epoch < epoch) && !_refused.ContainsKey(fetch.Partition.Partition))
            {
                (changed ??= []).Add((fetch.Partition, epoch));
            }
        }
        if (changed is not null)
        {
            string? mark = await partitions.Marks.MarkAsync(changed, known: null, ct);
            changed.ForEach(one => Name(one.Partition.Partition, one.Epoch, mark));
        }
    }

    /// <summary>Whether a partition must not be read. Either its log differs from an offset on, or the check has failed.</summary>
    public bool TryTakeRefusal(int partition, out (long? Common, BrokerException? Error) refusal) => _refused.Remove(partition, out refusal);

    /// <summary>Adds the history of a message's records, and the new ones of other partitions.</summary>
    public void AddTo(SubscribeResponse message)
    {
        if (!message.Heartbeat)
        {
            message.History = _named.GetValueOrDefault(message.Partition).Text ?? "";
            _unsent.Remove(message.Partition);
        }
        foreach (int partition in _unsent)
        {
            message.OtherHistories.Add(partition, _named[partition].Text);
        }
        _unsent.Clear();
    }

    private void Name(int partition, long epoch, string? mark)
    {
        bool isNamed = _named.TryGetValue(partition, out (ReadHistory History, string Text) last);
        ReadHistory history = new(Math.Max(epoch, last.History.Epoch), mark ?? last.History.Mark);
        if (!isNamed || history != last.History)
        {
            _named[partition] = (history, history.ToString());
            _unsent.Add(partition);
        }
    }

    // A cold server checks the partitions that are sent there.
    private async Task CheckAsync(FetchResult result, List<FetchPartition> asked, CancellationToken ct)
    {
        IEnumerable<(PartitionFetch Fetch, FetchPartition Asked)> due =
            result.Partitions.Zip(asked).Where(one => one.First.ColdServer is null && _unchecked.ContainsKey(one.First.Partition.Partition));
        foreach ((PartitionFetch Fetch, FetchPartition Asked)[] some in due.Chunk(ChecksAtOnce))
        {
            (long? Common, BrokerException? Error)[] verdicts = await Task.WhenAll(some.Select(one => CheckAsync(one.Fetch, one.Asked.Offset, ct)));
            foreach ((int partition, (long? Common, BrokerException? Error) verdict) in some.Select(one => one.Fetch.Partition.Partition).Zip(verdicts))
            {
                if (verdict is (null, null))
                {
                    _named[partition] = (_unchecked[partition], _unchecked[partition].ToString());
                }
                else
                {
                    _refused[partition] = verdict;
                }
            }
        }
        _unchecked.Clear();
    }

    private async Task<(long? Common, BrokerException? Error)> CheckAsync(PartitionFetch fetch, long offset, CancellationToken ct)
    {
        try
        {
            return (await _unchecked[fetch.Partition.Partition].FindDivergenceAsync(partitions, fetch, offset, ct), null);
        }
        catch (BrokerException e)
        {
            return (null, e);
        }
    }
}
