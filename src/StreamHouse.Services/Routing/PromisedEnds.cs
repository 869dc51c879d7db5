using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Routing;

/// <summary>
/// Carries a <see cref="JoinedEnd"/> from a group's coordinator to the child's leader. A Kafka member asks the first for its offset, and then the
/// second for an end, without naming its group. So the promise is made to its client id, and is stored among the group's settings until it is used.
/// </summary>
internal sealed class PromisedEnds(IBroker broker, TimeProvider clock)
{
    private const string Prefix = "streamhouse.joined.end.";
    private const int PromisesMax = GroupSettings.ValuesMax / 2;

    private static readonly TimeSpan ValidFor = TimeSpan.FromMinutes(10);

    /// <summary>Promises the ends among a group's offsets, and removes the promises that were never used.</summary>
    /// <exception cref="BrokerException">They were not stored. The client must ask again.</exception>
    public async Task MakeAsync(string group, string? clientId, IReadOnlyList<GroupOffset> offsets)
    {
        if (!offsets.Any(offset => JoinedEnd.In(offset) is not null))
        {
            return;
        }
        foreach (IGrouping<string, Promise> old in List().Where(promise => !promise.IsValid).GroupBy(promise => promise.Group))
        {
            await RemoveAsync(old.Key, old);
        }
        long now = clock.GetUtcNow().ToUnixTimeSeconds();
        var made = offsets.Where(offset => JoinedEnd.In(offset) is not null).ToDictionary(
            offset => NameOf(offset.Partition, clientId), string? (offset) => FormattableString.Invariant($"{JoinedEnd.In(offset)} {now}"));
        int present = List().Count;
        try
        {
            if (present > 0 && present + made.Count > PromisesMax)
            {
                throw new BrokerException(BrokerErrorCode.Overloaded, "Too many new groups are starting on split topics. Retry.");
            }
            await broker.Cluster.ChangeGroupSettingsAsync(group, made, CancellationToken.None);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidConfig)
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, e.Message);
        }
    }

    /// <summary>Returns the ends that a client was promised in these children, and removes the promises. It reads no metadata for none.</summary>
    /// <exception cref="BrokerException">A promise was not removed. The client must ask again.</exception>
    public async ValueTask<Dictionary<TopicPartition, long>> TakeAsync(List<TopicPartition> children, string? clientId)
    {
        Dictionary<TopicPartition, long> ends = [];
        if (children.Count == 0)
        {
            return ends;
        }
        await broker.Cluster.ReadAsync(isFresh: true);
        var byName = children.ToDictionary(child => NameOf(child, clientId));

        // Groups with one client id look alike. Each takes one promise away, and the lowest end skips nothing for any of them.
        List<Promise> taken = [];
        foreach (IGrouping<string, Promise> alike in List().Where(p => p.IsValid && byName.ContainsKey(p.Name)).GroupBy(p => p.Name))
        {
            ends[byName[alike.Key]] = alike.Min(promise => promise.End);
            taken.Add(alike.MaxBy(promise => promise.End)!);
        }
        foreach (IGrouping<string, Promise> used in taken.GroupBy(promise => promise.Group))
        {
            await RemoveAsync(used.Key, used);
        }
        return ends;
    }

    private static string NameOf(TopicPartition child, string? clientId) =>
        Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{child.Topic.Value}/{child.Partition}/{clientId}")), 0, 12);

    private Task RemoveAsync(string group, IEnumerable<Promise> promises) =>
        broker.Cluster.ChangeGroupSettingsAsync(group, promises.ToDictionary(p => p.Name, string? (_) => null), CancellationToken.None);

    private List<Promise> List()
    {
        GroupSettings settings = broker.Cluster.Settings.Groups;
        long now = clock.GetUtcNow().ToUnixTimeSeconds();
        return
        [
            .. from owner in settings.Groups
               from setting in settings.Of(owner)
               where setting.Key.StartsWith(Prefix, StringComparison.Ordinal)
               let parts = Array.ConvertAll(setting.Value.Split(' '), part => long.Parse(part, CultureInfo.InvariantCulture))
               select new Promise(owner, setting.Key, parts[0], Math.Abs(now - parts[1]) < ValidFor.TotalSeconds),
        ];
    }

    private sealed record Promise(string Group, string Name, long End, bool IsValid);
}
