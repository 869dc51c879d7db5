using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Cluster;

/// <summary>Turns the differences between views of the cluster into events, and keeps the newest. Not safe for concurrent use.</summary>
internal sealed class ClusterTimeline(DateTimeOffset since)
{
    /// <summary>A large hand-over happens in several rounds. Those within this time of the first form one event.</summary>
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(5);

    private readonly List<TimelineEvent> _events = [];
    private DateTimeOffset _since = since;

    public Timeline Read() => new(_since, [.. _events]);

    /// <summary>Notes what has changed between a state and the next view, in which some leases have new epochs.</summary>
    public void Compare(ClusterState before, ClusterView after, List<Lease> newlyLed, DateTimeOffset now)
    {
        if (before.View == ClusterView.Unknown)
        {
            _since = now;
            return;
        }
        CompareNodes(before.View, after, now);
        foreach (Lease lease in newlyLed)
        {
            NoteLeader(before.View, after, lease, before.Marks[lease.Partition], now);
        }
        if (_events.Count > Timeline.EventsMax)
        {
            _events.RemoveRange(0, _events.Count - Timeline.EventsMax);
            _since = _events[0].Time;
        }
    }

    private void CompareNodes(ClusterView before, ClusterView after, DateTimeOffset now)
    {
        _events.AddRange(
            before.Nodes.Where(n => after.Find(n.Incarnation) is null).Select(n => new TimelineEvent(now, TimelineKind.Left, n.AgentId)));
        foreach (ClusterNode node in after.Nodes)
        {
            ClusterNode? known = before.Find(node.Incarnation);
            if (known is null)
            {
                _events.Add(new TimelineEvent(now, TimelineKind.Joined, node.AgentId));
            }
            if (node.IsDraining != (known?.IsDraining ?? false))
            {
                _events.Add(new TimelineEvent(now, node.IsDraining ? TimelineKind.DrainBegan : TimelineKind.DrainEnded, node.AgentId));
            }
        }
    }

    private void NoteLeader(ClusterView before, ClusterView after, Lease lease, in AssignmentMark last, DateTimeOffset now)
    {
        string topic = after.Topics[lease.Partition.Topic].Name;
        if (after.LeaderOf(lease.Partition).Node is not { } leader || last.LastLeader is not { } from || after.Topics[lease.Partition.Topic].IsHidden)
        {
            return;
        }

        // A process can miss the views in between. If a partition was active and its leader still runs, that leader has released it.
        bool isHandOver = last.State == Client.AssignmentState.Moving
            || (before.LeaderOf(lease.Partition).Node is { } former && after.Find(former.Incarnation) is not null);
        if (!isHandOver || from != leader.AgentId)
        {
            TimelineEvent change = new(now, isHandOver ? TimelineKind.HandOver : TimelineKind.TakeOver, leader.AgentId) { From = from };
            Add(change, new Client.TopicPartition(topic, lease.Partition.Partition));
        }
    }

    private void Add(TimelineEvent change, Client.TopicPartition partition)
    {
        int index = FindSame(change);
        if (index < 0)
        {
            index = _events.Count;
            _events.Add(change);
        }
        TimelineEvent known = _events[index];
        _events[index] = known with
        {
            Partitions = known.Partitions + 1,
            Examples = known.Examples.Count < TimelineEvent.ExamplesMax ? [.. known.Examples.Append(partition).Order()] : known.Examples,
        };
    }

    // Never looks past a change of a server, because that may be the cause of the later moves.
    private int FindSame(TimelineEvent change)
    {
        for (int i = _events.Count - 1; i >= 0 && _events[i].From is not null && change.Time - _events[i].Time < Together; i--)
        {
            if ((_events[i].Kind, _events[i].Agent, _events[i].From) == (change.Kind, change.Agent, change.From))
            {
                return i;
            }
        }
        return -1;
    }
}
