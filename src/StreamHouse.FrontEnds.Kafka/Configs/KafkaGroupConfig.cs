using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>Describes and changes the settings of single groups.</summary>
internal sealed class KafkaGroupConfig(IBroker broker)
{
    private readonly CheckedGroupSettings _settings = new(broker);

    /// <summary>All settings of a group with their values and sources, ordered by name.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: no group can have this id.</exception>
    public IEnumerable<SettingInfo> Describe(string group, bool isForLink)
    {
        IReadOnlyDictionary<string, string> values = _settings.ValuesOf(group);
        bool hasServerDefaults = QueueDefaults.ApplyTo(broker.Cluster.Settings.Groups.RowsOf(group));
        Dictionary<string, string> defaults = hasServerDefaults ? QueueDefaults.Of(group) : [];
        IEnumerable<SettingInfo> settings = _settings.All
            .Where(s => !s.IsHidden || values.ContainsKey(s.Name) || defaults.ContainsKey(s.Name))
            .Select(s => Describe(s with { Default = defaults.GetValueOrDefault(s.Name, s.Default) }, values.GetValueOrDefault(s.Name)));
        return isForLink ? settings.Append(DescribeMark(hasServerDefaults)) : settings;
    }

    /// <summary>See <see cref="CheckedGroupSettings.ChangeAsync"/>.</summary>
    public Task ChangeAsync(Caller caller, string group, IEnumerable<TopicConfigChange> changes, bool resetsOthers, bool validateOnly) =>
        _settings.ChangeAsync(caller, group, changes, resetsOthers, validateOnly);

    private static SettingInfo DescribeMark(bool hasServerDefaults) => new(
        QueueDefaults.MarkName, hasServerDefaults ? QueueDefaults.ServerMark : QueueDefaults.KafkaMark, SettingType.String, SettingSource.Group,
        ReadOnly: true, "Whose defaults the group's queues have.", []);

    private static SettingInfo Describe(GroupSetting setting, string? value)
    {
        SettingSynonym fallback = new(setting.HasBrokerName ? $"group.{setting.Name}" : setting.Name, setting.Default, SettingSource.Default);
        SettingSynonym[] places = value is null ? [fallback] : [new(setting.Name, value, SettingSource.Group), fallback];
        return new SettingInfo(
            setting.Name, places[0].Value, SettingInfo.TypeOf(setting.Type), places[0].Source, ReadOnly: false,
            setting.Effect ?? "No effect here.", places);
    }
}
