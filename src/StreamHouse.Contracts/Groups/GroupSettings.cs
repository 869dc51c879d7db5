using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace StreamHouse.Contracts.Groups;

/// <summary>The settings that were set for single groups, with Kafka's names. A group need not exist to have some. Immutable.</summary>
/// <remarks>
/// Each value is one row among the cluster's settings, so that every server follows it, and concurrent changes of other values do not undo it.
/// Servers that do not know these rows ignore them.
/// </remarks>
public sealed class GroupSettings
{
    /// <summary>The session timeout of the consumer protocol, in milliseconds.</summary>
    public const string SessionTimeoutName = "consumer.session.timeout.ms";

    /// <summary>The heartbeat interval of the consumer protocol, in milliseconds.</summary>
    public const string HeartbeatIntervalName = "consumer.heartbeat.interval.ms";

    /// <summary>Whether a Kafka Streams application may join below a split offset.</summary>
    public const string UnorderedSplitsName = "streamhouse.split.allow.unordered";

    /// <summary>The most values of all groups together. Every server keeps all of them in memory.</summary>
    public const int ValuesMax = 5000;

    /// <summary>The most groups with a <see cref="QueueDefaults.MarkName"/>, which does not count as a value.</summary>
    public const int MarksMax = 20_000;

    private const string RowPrefix = "group setting ";

    private readonly ImmutableDictionary<string, ImmutableDictionary<string, string>> _byGroup;

    // The name of a row has only a hash of its group, and a removed row has no value.
    private readonly ImmutableDictionary<string, (string Group, string Name)> _byRow;

    private GroupSettings(
        ImmutableDictionary<string, ImmutableDictionary<string, string>> byGroup, ImmutableDictionary<string, (string, string)> byRow, int marks) =>
        (_byGroup, _byRow, Marks) = (byGroup, byRow, marks);

    /// <summary>No settings.</summary>
    public static GroupSettings None { get; } = new([], [], 0);

    /// <summary>The groups that have a setting, in order.</summary>
    public IEnumerable<string> Groups => _byGroup.Keys.Where(group => Of(group).Count > 0).Order(StringComparer.Ordinal);

    /// <summary>The number of values of all groups.</summary>
    internal int Count => _byRow.Count - Marks;

    /// <summary>The number of groups with a mark.</summary>
    internal int Marks { get; }

    /// <summary>Returns a group's values by name. Settings that are not set are missing.</summary>
    public IReadOnlyDictionary<string, string> Of(string group) => RowsOf(group).Remove(QueueDefaults.MarkName);

    /// <summary>Returns the value in force of each queue setting of a group.</summary>
    public IReadOnlyDictionary<string, string> OfQueues(string group) => QueueDefaults.Fill(group, RowsOf(group));

    /// <summary>Returns a group's values with its mark.</summary>
    public ImmutableDictionary<string, string> RowsOf(string group) =>
        _byGroup.TryGetValue(group, out ImmutableDictionary<string, string>? rows) ? WithImplied(group, rows) : [];

    /// <summary>Returns a setting that counts milliseconds. Null if it is not set.</summary>
    internal TimeSpan? FindTime(string group, string name) =>
        Of(group).TryGetValue(name, out string? value) && int.TryParse(value, CultureInfo.InvariantCulture, out int ms) && ms > 0
            ? TimeSpan.FromMilliseconds(ms) : null;

    /// <summary>Reads the groups' rows among the stored settings of a cluster.</summary>
    internal static GroupSettings Read(IReadOnlyDictionary<string, string> stored) => None.With(stored!);

    /// <summary>Whether a stored row of the cluster's settings belongs to a group.</summary>
    internal static bool IsRow(string name) => name.StartsWith(RowPrefix, StringComparison.Ordinal);

    /// <summary>Returns the settings after changes of stored rows. A null value removes a row.</summary>
    internal GroupSettings With(IReadOnlyDictionary<string, string?> changes)
    {
        if (!changes.Keys.Any(IsRow))
        {
            return this;
        }
        (var byGroup, var byRow, int marks) = (_byGroup.ToBuilder(), _byRow.ToBuilder(), Marks);
        foreach ((string row, string? text) in changes.Where(static change => IsRow(change.Key)))
        {
            if (byRow.Remove(row, out (string Group, string Name) former))
            {
                byGroup[former.Group] = byGroup[former.Group].Remove(former.Name);
                if (byGroup[former.Group].IsEmpty)
                {
                    byGroup.Remove(former.Group);
                }
                marks -= former.Name == QueueDefaults.MarkName ? 1 : 0;
            }
            if (Array.ConvertAll(text?.Split(' ') ?? [], Uri.UnescapeDataString) is [{ } group, { } name, { } value] && row == KeyOf(group, name))
            {
                byRow[row] = (group, name);
                byGroup[group] = byGroup.GetValueOrDefault(group, []).SetItem(name, value);
                marks += name == QueueDefaults.MarkName ? 1 : 0;
            }
        }
        return new GroupSettings(byGroup.ToImmutable(), byRow.ToImmutable(), marks);
    }

    /// <summary>Returns the rows that store changes of a group. A null value removes a setting.</summary>
    internal static Dictionary<string, string?> ToRows(string group, IReadOnlyDictionary<string, string?> changes) => changes.ToDictionary(
        change => KeyOf(group, change.Key),
        change => change.Value is { } value ? string.Join(' ', new[] { group, change.Key, value }.Select(Uri.EscapeDataString)) : null);

    /// <summary>Names the row of a setting. A group's id may be too long for that, and may have characters that PostgreSQL cannot store.</summary>
    internal static string KeyOf(string group, string name) =>
        $"{RowPrefix}{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(group)))} {Uri.EscapeDataString(name)}";

    private static ImmutableDictionary<string, string> WithImplied(string group, ImmutableDictionary<string, string> rows) =>
        QueueDefaults.ImpliesNoCopies(group, rows) ? rows.Add(QueueRules.CopiesRecordsName, "false") : rows;
}
