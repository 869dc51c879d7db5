using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Splits;

/// <summary>
/// A Kafka consumer that knows nothing of splits. It reads committed records, commits the offset after the last record, and resets to the end. It
/// reads its highest partition first, and the others slowly.
/// </summary>
internal sealed class OrderedMember(SimWorld world, KeyModel model, string name, string group, TopicDescription topic, bool isClassic)
    : Actor(world, name)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromSeconds(20);

    // A position is null until it is looked up.
    private readonly SortedDictionary<int, (long Next, long Done, long Committed)?> _owned = [];
    private string _id = "";
    private int _generation;
    private int _starts;
    private bool _mustJoin = true;

    private MemberIdentity Me => new(_id, _generation);

    protected override async Task RunAsync()
    {
        while (!Finishing)
        {
            try
            {
                await (isClassic ? StayClassicAsync() : StayAsync());
                foreach (int partition in _owned.Keys.Reverse().ToList())
                {
                    await ReadAsync(partition);
                }
                await CommitAsync();
                await PauseAsync(TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(1500));
            }
            catch (Exception e) when (e is BrokerException || ClientLink.IsFailure(e))
            {
                World.Kernel.Trace.Add(Name, $"{e.Message}");
                await Link.AfterFailureAsync();
            }
        }
    }

    private async Task StayAsync()
    {
        (_id, _generation) = _mustJoin ? ($"{Name}.{++_starts}", MemberHeartbeat.JoinEpoch) : (_id, _generation);
        MemberHeartbeat request = new()
        {
            Group = group, MemberId = _id, Epoch = _generation, ClientId = Name, RebalanceTimeout = RebalanceTimeout, Topics = [topic.Name],
            Owned = [.. _owned.Keys.Select(p => new TopicPartition(topic.Id, p))],
        };
        _mustJoin = false;
        MemberHeartbeatResult answer = await Link.Connection.CallAsync(b => b.Groups.MemberHeartbeatAsync(request, CancellationToken.None), Timeout);
        Check(answer.Error);
        _generation = answer.Epoch;
        if (answer.Assignment is { } assigned)
        {
            Own([.. assigned.Select(p => p.Partition)]);
        }
    }

    private async Task StayClassicAsync()
    {
        MemberIdentity me = Me;
        if (!_mustJoin)
        {
            Check(await Link.Connection.CallAsync(b => b.Groups.HeartbeatAsync(group, me, CancellationToken.None).AsTask(), Timeout));
            return;
        }
        JoinRequest join = new()
        {
            Group = group, MemberId = _id, RequireMemberId = true, ClientId = Name, SessionTimeout = TimeSpan.FromSeconds(15),
            RebalanceTimeout = RebalanceTimeout, ProtocolType = ConsumerProtocol.ProtocolType,
            Protocols = [new GroupProtocol("roundrobin", ConsumerProtocol.WriteSubscription([topic.Name]))],
        };
        JoinResult joined = await Link.Connection.CallAsync(b => b.Groups.JoinAsync(join, CancellationToken.None), RebalanceTimeout + Timeout);
        (_id, _generation) = (joined.MemberId.Length > 0 ? joined.MemberId : _id, joined.Generation);
        Check(joined.Error);

        // The leader may know more than the coordinator.
        int count = (await World.Database.Store.ListTopicsAsync(CancellationToken.None)).Single(t => t.Id == topic.Id).Partitions;
        SyncRequest sync = new()
        {
            Group = group,
            Member = Me,
            Assignments =
            [
                .. joined.Members.Select((member, at) => new MemberAssignment(member.MemberId, ConsumerProtocol.WriteAssignment(
                    [(topic.Name, [.. Enumerable.Range(0, count).Where(p => p % joined.Members.Count == at)])]))),
            ],
        };
        SyncResult synced = await Link.Connection.CallAsync(b => b.Groups.SyncAsync(sync, CancellationToken.None), RebalanceTimeout);
        Check(synced.Error);
        _mustJoin = false;
        Own([.. (ConsumerProtocol.ReadAssignment(synced.Assignment.Span) ?? []).SelectMany(t => t.Partitions)]);
    }

    private void Check(BrokerErrorCode error)
    {
        if (error != BrokerErrorCode.None && !error.IsRetriable())
        {
            (_mustJoin, _id) = (true, error == BrokerErrorCode.UnknownMember ? "" : _id);
            _owned.Clear();
        }
        if (error != BrokerErrorCode.None)
        {
            throw new BrokerException(error, $"The group answers {error}.");
        }
    }

    private void Own(HashSet<int> partitions)
    {
        World.Kernel.Trace.Add(Name, $"owns {string.Join(',', partitions.Order())}");
        _owned.Keys.Except(partitions).ToList().ForEach(p => _owned.Remove(p));
        partitions.Order().ToList().ForEach(p => _owned.TryAdd(p, null));
    }

    private async Task ReadAsync(int number)
    {
        TopicPartition partition = new(topic.Id, number);
        if (_owned[number] is not var (offset, done, committed))
        {
            offset = done = await Link.Connection.CallAsync(b => FindStartAsync(b, partition), Timeout);
            committed = done;
        }
        (long from, int bytes) = (offset, Random.Between(200, 3000));
        Fetched fetched = await Link.Connection.CallAsync(
            b => Requests.FetchAsync(b, partition, from, bytes, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted), Timeout);
        foreach ((long at, int? record) in KeyModel.Read(fetched, offset, out offset))
        {
            done = at + 1;
            if (record is { } read)
            {
                model.Deliver(group, read);
            }
        }
        _owned[number] = (offset, done, committed);
    }

    private async Task<long> FindStartAsync(LocalBroker broker, TopicPartition partition) =>
        await broker.Groups.FetchOffsetsAsync(group, [partition], CancellationToken.None) is [{ Offset: >= 0 } committed]
            ? committed.Offset
            : (await broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, ReadConsistency.Strong, CancellationToken.None)).Offset;

    private async Task CommitAsync()
    {
        MemberIdentity me = Me;
        OffsetCommit[] commits =
            [.. _owned.Where(p => p.Value?.Done != p.Value?.Committed).Select(p => new OffsetCommit(new(topic.Id, p.Key), p.Value!.Value.Done))];
        if (commits.Length > 0
            && (await Link.Connection.CallAsync(b => b.Groups.CommitOffsetsAsync(group, me, commits, CancellationToken.None), Timeout))
            .All(error => error == BrokerErrorCode.None))
        {
            Array.ForEach(commits, c => _owned[c.Partition.Partition] = _owned[c.Partition.Partition]!.Value with { Committed = c.Offset });
        }
    }
}
