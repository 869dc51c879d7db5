using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>A record delivered to a group member.</summary>
internal readonly record struct Delivered(string Member, string Topic, int Partition, long Offset, string Value);

/// <summary>The time during which a member believed it owned a partition, in nanoseconds of the machine's monotonic clock.</summary>
internal readonly record struct Ownership(string Member, string Topic, int Partition, long From, long To);

/// <summary>Collects the reports of all members of a group.</summary>
internal sealed class GroupLedger
{
    /// <summary>All delivered records.</summary>
    public ConcurrentQueue<Delivered> Delivered { get; } = new();

    /// <summary>All ended ownerships.</summary>
    public ConcurrentQueue<Ownership> Ownerships { get; } = new();

    /// <summary>The highest offset with an acknowledged commit, by topic and partition.</summary>
    public ConcurrentDictionary<(string Topic, int Partition), long> Committed { get; } = new();

    /// <summary>Refused commits. A rebalance during the commit causes them.</summary>
    public ConcurrentQueue<string> Uncommitted { get; } = new();

    /// <summary>Pairs of members that owned the same partition at the same time.</summary>
    public IEnumerable<string> DoubleOwnerships()
    {
        foreach (IGrouping<(string, int), Ownership> partition in Ownerships.GroupBy(o => (o.Topic, o.Partition)))
        {
            Ownership? before = null;
            foreach (Ownership next in partition.OrderBy(o => o.From))
            {
                if (before is { } b && b.To > next.From && b.Member != next.Member)
                {
                    yield return $"{partition.Key}: {b.Member} until {b.To}, {next.Member} from {next.From}";
                }
                before = before is { } earlier && earlier.To > next.To ? earlier : next;
            }
        }
    }
}

/// <summary>A consumer group member, with any client.</summary>
internal interface IGroupMember
{
    string Name { get; }

    /// <summary>The partitions it last reported to own.</summary>
    IReadOnlyCollection<(string Topic, int Partition)> Owned { get; }

    /// <summary>Its errors, if any.</summary>
    string Trouble { get; }
}

/// <summary>A consumer group member in its own process.</summary>
internal sealed class GroupMember : IGroupMember, IAsyncDisposable
{
    private readonly ClientProcess _process;
    private readonly GroupLedger _ledger;
    private readonly Task _reading;
    private readonly ConcurrentDictionary<(string Topic, int Partition), long> _owned = new();
    private readonly TaskCompletionSource _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string? _failure;

    private GroupMember(string name, ClientProcess process, GroupLedger ledger)
    {
        Name = name;
        _process = process;
        _ledger = ledger;
        _reading = ReadAsync();
    }

    public string Name { get; }

    public IReadOnlyCollection<(string Topic, int Partition)> Owned => [.. _owned.Keys];

    public string Trouble => $"{_failure} {_process.Complaints()}";

    /// <summary>Starts a client that joins the group. Returns without waiting for the join.</summary>
    /// <param name="name">The member's name in reports.</param>
    /// <param name="process">The client process, disposed with this member.</param>
    /// <param name="ledger">Takes the member's reports.</param>
    /// <param name="group">The group id.</param>
    /// <param name="topic">The topics to subscribe to, separated by commas.</param>
    /// <param name="assignor">
    /// <c>range</c>, <c>roundrobin</c> or <c>cooperative-sticky</c>, if the client has it. <c>server:uniform</c> and <c>server:range</c> select the
    /// consumer protocol.
    /// </param>
    /// <param name="instance">The <c>group.instance.id</c>, or null.</param>
    /// <param name="sessionMs">The session timeout.</param>
    public static async Task<GroupMember> JoinAsync(
        string name, ClientProcess process, GroupLedger ledger, string group, string topic, string assignor, string? instance = null,
        int sessionMs = 6000)
    {
        GroupMember member = new(name, process, ledger);
        await process.SendAsync(new JsonObject
        {
            ["op"] = "join",
            ["group"] = group,
            ["topics"] = new JsonArray([.. topic.Split(',').Select(t => (JsonNode)t)]),
            ["assignor"] = assignor,
            ["session"] = sessionMs,
            ["instance"] = instance,
        });
        return member;
    }

    /// <summary>Starts kcat as a member. It commits automatically.</summary>
    public static GroupMember JoinKcat(string name, string bootstrap, GroupLedger ledger, string group, string topic) =>
        new(name, ClientProcess.StartKcat([
            "-b", bootstrap, "-X", "session.timeout.ms=6000", "-X", "heartbeat.interval.ms=500", "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=200",
            "-X", "partition.assignment.strategy=range", "-u", "-f", """{"event":"records","plain":true,"records":[["%t",%p,%o,"%s"]]}""" + "\\n",
            "-G", group, topic]), ledger);

    /// <summary>Makes the member leave the group, and ends its process.</summary>
    public async Task LeaveAsync()
    {
        await _process.SendAsync(new JsonObject { ["op"] = "leave" });
        await _left.Task.WaitAsync(Eventually.Limit);
        await DisposeAsync();
    }

    /// <summary>Kills the member with SIGKILL. Its ownerships end now.</summary>
    public Task KillAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        await _reading;
        foreach ((string Topic, int Partition) partition in _owned.Keys)
        {
            End(partition, Now());
        }
    }

    private static long Now() => System.Diagnostics.Stopwatch.GetTimestamp() * (1_000_000_000 / System.Diagnostics.Stopwatch.Frequency);

    private async Task ReadAsync()
    {
        try
        {
            while (await _process.TryReadAsync() is { } line)
            {
                Take(line);
            }
        }
        finally
        {
            _left.TrySetException(new InvalidOperationException($"{Name} ended:\n{_process.Complaints()}"));
            _ = _left.Task.Exception;
        }
    }

    private void Take(JsonNode line)
    {
        long at = (long?)line["at"] ?? Now();
        switch ((string?)line["event"])
        {
            case "assigned":
                foreach ((string, int) partition in Partitions(line))
                {
                    _owned.TryAdd(partition, at);
                }
                break;
            case "revoked" or "lost":
                foreach ((string, int) partition in Partitions(line))
                {
                    End(partition, at);
                }
                break;
            case "records":
                bool isPlain = line["plain"] is not null;
                foreach (JsonNode? record in line["records"]!.AsArray())
                {
                    string value = (string)record![3]!;
                    _ledger.Delivered.Enqueue(new Delivered(
                        Name, (string)record[0]!, (int)record[1]!, (long)record[2]!, isPlain ? value : Encoding.ASCII.GetString(Convert.FromBase64String(value))));
                }
                break;
            case "committed":
                foreach (JsonNode? offset in line["offsets"]!.AsArray())
                {
                    _ledger.Committed.AddOrUpdate(((string)offset![0]!, (int)offset[1]!), (long)offset[2]!, (_, known) => Math.Max(known, (long)offset[2]!));
                }
                break;
            case "uncommitted":
                _ledger.Uncommitted.Enqueue($"{Name}: {line["why"]}");
                break;
            case "left":
                _left.TrySetResult();
                break;
            default:
                _failure = line.ToJsonString();
                break;
        }
    }

    private static IEnumerable<(string Topic, int Partition)> Partitions(JsonNode line) =>
        line["partitions"]!.AsArray().Select(p => ((string)p![0]!, (int)p[1]!));

    private void End((string Topic, int Partition) partition, long at)
    {
        if (_owned.TryRemove(partition, out long from))
        {
            _ledger.Ownerships.Enqueue(new Ownership(Name, partition.Topic, partition.Partition, from, at));
        }
    }
}
