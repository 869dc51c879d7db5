using Google.Protobuf;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Groups.Assignment;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Groups;

/// <summary>The duties of a group's leader: it assigns partitions, and notices when topics get more of them.</summary>
internal sealed class GroupLeader(string group, Admin admin, ILogger log)
{
    private readonly HashSet<string> _missing = new(StringComparer.Ordinal);
    private Dictionary<string, int> _partitions = [];
    private string[] _topics = [];

    /// <summary>Whether a subscribed topic does not exist yet.</summary>
    public bool IsMissingTopics => _partitions.Count < _topics.Length;

    /// <summary>Decodes the members' subscriptions, and remembers how many partitions their topics have.</summary>
    /// <returns>The members and their subscriptions.</returns>
    /// <exception cref="StreamHouseException">A topic lookup failed.</exception>
    public async Task<List<GroupSubscriber>> LeadAsync(JoinGroupResponse joined, CancellationToken ct)
    {
        List<GroupSubscriber> members = new(joined.Members.Count);
        foreach (JoinedMember member in joined.Members)
        {
            Subscription? subscription = MemberBytes.ReadSubscription(member.Metadata.Span);
            if (subscription is null)
            {
                Log.UnreadableSubscription(log, group, ForeignText.Printable(member.MemberId));
            }
            string? instance = member.HasInstanceId ? member.InstanceId : null;
            members.Add(new GroupSubscriber(member.MemberId, instance, subscription ?? new Subscription([], [])));
        }
        _topics = [.. members.SelectMany(member => member.Subscription.Topics).Distinct(StringComparer.Ordinal)];
        _partitions = await CountAsync(ct).OffContext();
        return members;
    }

    /// <summary>Assigns the partitions to the members that <see cref="LeadAsync"/> returned.</summary>
    /// <exception cref="StreamHouseException">The group chose a strategy that this client did not offer.</exception>
    public List<MemberAssignment> Assign(List<GroupSubscriber> members, string protocol, IReadOnlyList<AssignmentStrategy> strategies)
    {
        AssignmentStrategy strategy = strategies.FirstOrDefault(s => MemberBytes.NameOf(s) == protocol, (AssignmentStrategy)(-1));
        if ((int)strategy < 0)
        {
            throw new StreamHouseException(
                StreamHouseErrorCode.Protocol, $"Group {group} chose the assignment strategy '{protocol}', which this member did not offer.");
        }
        List<MemberAssignment> assignments = new(members.Count);
        foreach ((string memberId, List<TopicPartition> partitions) in Assignor.Assign(strategy, members, _partitions))
        {
            assignments.Add(new MemberAssignment
            {
                MemberId = memberId, Assignment = UnsafeByteOperations.UnsafeWrap(MemberBytes.Write(partitions)),
            });
        }
        return assignments;
    }

    /// <summary>Stops leading.</summary>
    public void Resign() => (_topics, _partitions) = ([], []);

    /// <summary>Whether the number of partitions has changed since the assignment.</summary>
    public async Task<bool> HasChangedAsync(CancellationToken ct)
    {
        try
        {
            Dictionary<string, int> now = await CountAsync(ct).OffContext();
            return now.Count != _partitions.Count || now.Any(topic => _partitions.GetValueOrDefault(topic.Key) != topic.Value);
        }
        catch (StreamHouseException)
        {
            // The next check tries again.
            return false;
        }
    }

    private async Task<Dictionary<string, int>> CountAsync(CancellationToken ct)
    {
        Dictionary<string, int> partitions = new(StringComparer.Ordinal);
        foreach (string topic in _topics)
        {
            try
            {
                partitions[topic] = (await admin.GetTopicAsync(topic, ct).OffContext()).Topic.Partitions;
                _missing.Remove(topic);
            }
            catch (StreamHouseException e) when (e.Code is StreamHouseErrorCode.UnknownTopic or StreamHouseErrorCode.InvalidTopic)
            {
                // Topics are looked up every few seconds: log each missing one once.
                if (_missing.Add(topic))
                {
                    Log.NoTopic(log, group, ForeignText.Printable(topic));
                }
            }
        }
        return partitions;
    }
}
