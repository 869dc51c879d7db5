using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Services.Security;

/// <summary>Checks and changes the settings of single groups.</summary>
internal sealed class CheckedGroupSettings(IBroker broker)
{
    private readonly SortedDictionary<string, GroupSetting> _settings =
        new(GroupSetting.List(broker.Server.Limits.ConsumerSessionTimeout, broker.Server.Limits.ConsumerHeartbeatInterval)
            .ToDictionary(s => s.Name), StringComparer.Ordinal);

    /// <summary>All settings, ordered by name.</summary>
    public IEnumerable<GroupSetting> All => _settings.Values;

    /// <summary>Changes settings of a group, all of them or none.</summary>
    /// <param name="caller">Who asks for it.</param>
    /// <param name="group">The group id.</param>
    /// <param name="changes">The changes, at most one for each setting.</param>
    /// <param name="resetsOthers">Whether the settings that have no change are reset.</param>
    /// <param name="validateOnly">Whether to check the changes only.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>, naming the setting and the accepted values.</exception>
    public async Task ChangeAsync(Caller caller, string group, IEnumerable<TopicConfigChange> changes, bool resetsOthers, bool validateOnly)
    {
        await broker.Cluster.ReadAsync(isFresh: true);
        IReadOnlyDictionary<string, string> present = ValuesOf(group);
        Dictionary<string, string?> changed = resetsOthers ? present.Keys.ToDictionary(name => name, string? (_) => null) : [];
        foreach (TopicConfigChange change in changes)
        {
            if (_settings.TryGetValue(change.Name, out GroupSetting? setting))
            {
                changed[change.Name] = Apply(change, setting, present.GetValueOrDefault(change.Name, setting.Default));
            }
            else if (change.Operation != TopicConfigOperation.Reset)
            {
                throw Invalid($"Groups have no setting '{AuditEvent.Shorten(change.Name, TopicName.LengthMax)}'.");
            }
        }
        if (MillisecondsOf(GroupSettings.SessionTimeoutName) <= MillisecondsOf(GroupSettings.HeartbeatIntervalName))
        {
            throw Invalid($"{GroupSettings.SessionTimeoutName} must be above {GroupSettings.HeartbeatIntervalName}.");
        }
        if (!validateOnly && changed.Count > 0)
        {
            await new CheckedBroker(broker, caller).ChangeGroupSettingsAsync(group, changed, CancellationToken.None);
        }

        long MillisecondsOf(string name) =>
            long.Parse(changed.GetValueOrDefault(name, present.GetValueOrDefault(name)) ?? _settings[name].Default, CultureInfo.InvariantCulture);
    }

    private static string? Apply(TopicConfigChange change, GroupSetting setting, string present)
    {
        if (change.Operation == TopicConfigOperation.Reset)
        {
            return null;
        }
        string given = change.Value.Trim();
        string value = change.Operation switch
        {
            TopicConfigOperation.Set => given,
            _ when setting.Type != TopicSettingKind.List => throw Invalid($"Setting '{setting.Name}' is not a list."),
            TopicConfigOperation.Append => string.Join(',', GroupSetting.EntriesOf(present).Union(GroupSetting.EntriesOf(given))),
            _ => string.Join(',', GroupSetting.EntriesOf(present).Except(GroupSetting.EntriesOf(given))),
        };
        return setting.Normalize(value) ?? throw Invalid(
            $"Setting '{setting.Name}' is '{AuditEvent.Shorten(value, TopicName.LengthMax)}'. It must be {setting.Accepts}."
            + Spelling.AdviseCase(value, setting.Normalize));
    }

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidConfig, message);

    /// <summary>The values that a group has set.</summary>
    public IReadOnlyDictionary<string, string> ValuesOf(string group) => GroupName.IsValid(group)
        ? broker.Cluster.Settings.Groups.Of(group)
        : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The id of a group has 1 to {GroupName.LengthMax} characters.");
}
