using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Regions;

namespace StreamHouse.Simulation.Mixed;

/// <summary>Keeps a reader in its group, by the classic protocol or by that of KIP-848.</summary>
internal sealed class Membership(string group, bool isClassic)
{
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromSeconds(20);

    private string _classicId = "";
    private (TopicId Id, int Partitions)? _assignedFor;

    /// <summary>Null until it has joined.</summary>
    public MemberIdentity? Me { get; private set; }

    public IReadOnlyList<TopicPartition> Owned { get; private set; } = [];

    public static bool IsExpelled(Exception e) =>
        e is BrokerException { Code: BrokerErrorCode.UnknownMember or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.GroupNotFound };

    /// <summary>Joins, or sends a heartbeat.</summary>
    public Task StayAsync(Site site) => isClassic ? StayClassicAsync(site) : HeartbeatAsync(site);

    public async Task LeaveAsync(Site site)
    {
        MemberHeartbeat leave = new() { Group = group, MemberId = group, Epoch = MemberHeartbeat.LeaveEpoch };
        string id = _classicId;
        try
        {
            await (!isClassic ? site.AskAsync(broker => SendAsync(broker, leave), group)
                : id.Length > 0 ? site.AskAsync(broker => LeaveClassicAsync(broker, id), group)
                : Task.CompletedTask);
        }
        catch (BrokerException e) when (IsExpelled(e))
        {
            // It was no member.
        }
        _classicId = "";
        Forget();
    }

    /// <summary>A classic member keeps its id until the coordinator refuses it. Otherwise the group would wait for the former member.</summary>
    public void Forget() => (Me, Owned, _assignedFor) = (null, [], null);

    private static async Task<MemberHeartbeatResult> SendAsync(LocalBroker broker, MemberHeartbeat request)
    {
        MemberHeartbeatResult answer = await broker.Groups.MemberHeartbeatAsync(request, default);
        Site.Demand(answer.Error, answer.Message);
        return answer;
    }

    private async Task<bool> LeaveClassicAsync(LocalBroker broker, string id)
    {
        LeaveResult left = await broker.Groups.LeaveAsync(group, [new LeavingMember(id)], default);
        Site.Demand(left.Error);
        Site.Demand(left.Members[0]);
        return true;
    }

    private async Task HeartbeatAsync(Site site)
    {
        MemberHeartbeat request = new()
        {
            Group = group, MemberId = group, Epoch = Me?.Generation ?? MemberHeartbeat.JoinEpoch, ClientId = group, Topics = [Stage.Topic],
            RebalanceTimeout = RebalanceTimeout, Owned = Owned,
        };
        MemberHeartbeatResult answer = await site.TryAsync(broker => SendAsync(broker, request), group);
        (Me, Owned) = (new(group, answer.Epoch), answer.Assignment ?? Owned);
    }

    // It joins again when the coordinator asks for it, or when the topic has changed.
    private async Task StayClassicAsync(Site site)
    {
        if (Me is { } me && _assignedFor is { } known && await site.TryAsync(
            async broker =>
            {
                BrokerErrorCode beat = await broker.Groups.HeartbeatAsync(group, me, default);
                Site.Demand(beat == BrokerErrorCode.RebalanceInProgress ? BrokerErrorCode.None : beat);
                return beat == BrokerErrorCode.None && broker.Topics.Find(Stage.Topic) is { } now && (now.Id, now.Partitions) == known;
            },
            group))
        {
            return;
        }
        _assignedFor = null;
        JoinResult joined = await JoinAsync(site);
        joined = joined.Error == BrokerErrorCode.MemberIdRequired ? await JoinAsync(site) : joined;
        Site.Demand(joined.Error, joined.Message);
        (TopicDescription topic, SyncResult synced) = await site.TryAsync(broker => SyncAsync(broker, joined), group);
        (Me, _assignedFor) = (new(joined.MemberId, joined.Generation), (topic.Id, topic.Partitions));
        IEnumerable<int> assigned = (ConsumerProtocol.ReadAssignment(synced.Assignment.Span) ?? []).SelectMany(t => t.Partitions);
        Owned = [.. assigned.Select(partition => new TopicPartition(topic.Id, partition))];
    }

    private async Task<JoinResult> JoinAsync(Site site)
    {
        JoinRequest request = new()
        {
            Group = group, MemberId = _classicId, RequireMemberId = true, ClientId = group, SessionTimeout = TimeSpan.FromSeconds(15),
            RebalanceTimeout = RebalanceTimeout, ProtocolType = ConsumerProtocol.ProtocolType,
            Protocols = [new GroupProtocol("range", ConsumerProtocol.WriteSubscription([Stage.Topic]))],
        };
        JoinResult joined = await site.TryAsync(
            async broker =>
            {
                JoinResult answer = await broker.Groups.JoinAsync(request, default);
                Site.Demand(answer.Error.IsRetriable() ? answer.Error : BrokerErrorCode.None, answer.Message);
                return answer;
            },
            group);
        _classicId = joined.Error switch
        {
            BrokerErrorCode.None or BrokerErrorCode.MemberIdRequired => joined.MemberId,
            BrokerErrorCode.UnknownMember => "",
            _ => _classicId,
        };
        return joined;
    }

    // It assigns all partitions to itself. The coordinator takes the waiting children out.
    private async Task<(TopicDescription, SyncResult)> SyncAsync(LocalBroker broker, JoinResult joined)
    {
        TopicDescription topic = SimRemoteLog.Require(broker, Stage.Topic);
        TopicAssignment all = new(topic.Id, topic.Name, [.. Enumerable.Range(0, topic.Partitions)]);
        SyncRequest request = new()
        {
            Group = group,
            Member = new(joined.MemberId, joined.Generation),
            Assignments = [new MemberAssignment(joined.MemberId, ConsumerProtocol.WriteAssignment([(all.Name, [.. all.Partitions])]))],
        };
        SyncResult synced = await broker.Groups.SyncAsync(request, default);
        Site.Demand(synced.Error, synced.Message);
        return (topic, synced);
    }
}
