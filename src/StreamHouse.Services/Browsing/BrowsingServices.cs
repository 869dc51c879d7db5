using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Services.Browsing;

/// <summary>Registers the services that browse records, and has the checks that their requests share.</summary>
internal static class BrowsingServices
{
    private const int PositionsMax = 1000;

    /// <summary>Registers the services. A host with several listeners first registers one <see cref="BrowsingTurns"/> for all.</summary>
    public static IServiceCollection AddBrowsing(this IServiceCollection services)
    {
        services.TryAddSingleton(static s => new BrowsingTurns(new SearchOptions(), s.GetRequiredService<TimeProvider>()));
        return services.AddSingleton<RecordSearch>().AddSingleton<RecordReplayer>().AddSingleton<RecordRuleAdmin>();
    }

    public static async ValueTask<TopicDescription> RequireBrowsedAsync(this IBroker broker, string topic)
    {
        await broker.LearnAsync(topic);
        return broker.Topics.Find(topic)
            ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"Topic '{AuditEvent.Shorten(topic, TopicName.LengthMax)}' does not exist.");
    }

    public static void CheckPartitions(this TopicDescription topic, IEnumerable<int> partitions)
    {
        foreach (int partition in partitions.Where(p => p < 0 || p >= topic.Partitions))
        {
            throw new BrokerException(
                BrokerErrorCode.UnknownPartition,
                $"Topic '{topic.Name}' has no partition {partition}. Its partitions are 0 to {topic.Partitions - 1}.");
        }
    }

    public static void CheckPositions(this TopicDescription topic, IReadOnlyList<RecordAddress> positions)
    {
        topic.CheckPartitions(positions.Select(p => p.Partition));
        if (positions.Count > PositionsMax || positions.Any(p => p.Offset is < 0 or long.MaxValue))
        {
            throw Invalid($"A request may name {PositionsMax} records. Their offsets must not be negative.");
        }
    }

    /// <summary>Reports invalid conditions, schemas, masks and cursors as the client's mistakes.</summary>
    public static async Task<T> RefusingMistakesAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (FormatException e)
        {
            throw Invalid(AuditEvent.Shorten(e.Message, 1000));
        }
        catch (RegexMatchTimeoutException)
        {
            throw Invalid("A regular expression of the search or of the topic's masks takes too long. Simplify it.");
        }
    }

    public static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);
}
