using System.Globalization;
using StreamHouse.Client;

namespace StreamHouse.Contracts.Cluster;

/// <summary>One page of assignments, by topic name and number.</summary>
/// <param name="Assignments">The assignments.</param>
/// <param name="NextPageToken">Null on the last page.</param>
public sealed record AssignmentPage(IReadOnlyList<PartitionAssignment> Assignments, string? NextPageToken);

/// <summary>Selects assignments. A filter that is null selects all.</summary>
/// <param name="Topic">Selects the partitions of this topic.</param>
/// <param name="Agent">Selects the partitions that this agent leads now or will lead next.</param>
/// <param name="State">Selects the partitions in this state.</param>
/// <param name="PageSize">1 to 10,000. Null means 1,000.</param>
/// <param name="PageToken">See <see cref="AssignmentPage.NextPageToken"/>. Null for the first page.</param>
public sealed record AssignmentQuery(
    string? Topic = null, string? Agent = null, AssignmentState? State = null, int? PageSize = null, string? PageToken = null)
{
    private const int PageSizeDefault = 1000;
    private const int PageSizeMax = 10_000;

    /// <summary>Selects topics by their names.</summary>
    public Predicate<string> Selects { get; init; } = static _ => true;

    /// <exception cref="BrokerException">The agent does not run, or the page's size or token is invalid.</exception>
    internal AssignmentPage Apply(IEnumerable<PartitionAssignment> all, IReadOnlyList<ClusterNode> running)
    {
        if (Agent is not null && !running.Any(n => n.AgentId == Agent))
        {
            throw ClusterReport.NotRunning(Agent, running);
        }
        int size = PageSize ?? PageSizeDefault;
        if (size is < 1 or > PageSizeMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The page size is {size}. It must be from 1 to {PageSizeMax}.");
        }
        Client.TopicPartition first = PageToken is null ? new Client.TopicPartition("", 0) : Parse(PageToken);
        List<PartitionAssignment> found = [.. all.Where(a => a.Partition >= first && Matches(a)).OrderBy(a => a.Partition).Take(size + 1)];
        return found.Count <= size
            ? new AssignmentPage(found, null)
            : new AssignmentPage(found[..size], $"{found[size].Partition.Topic}:{found[size].Partition.Partition}");
    }

    private bool Matches(PartitionAssignment assignment) =>
        (Topic is null || assignment.Partition.Topic == Topic) && (State is null || assignment.State == State)
        && (Agent is null || assignment.Leader == Agent || assignment.Target == Agent) && Selects(assignment.Partition.Topic);

    private static Client.TopicPartition Parse(string token) =>
        token.Split(':') is [string topic, string number] && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
            ? new Client.TopicPartition(topic, partition)
            : throw new BrokerException(BrokerErrorCode.InvalidRequest, "The page token is invalid. Use the one from the last response.");
}
