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
    public IEnumerable<SettingInfo> Describe(string group)
    {
        IReadOnlyDictionary<string, string> values = _settings.ValuesOf(group);
        return _settings.All.Where(s => !s.IsHidden || values.ContainsKey(s.Name)).Select(s => Describe(s, values.GetValueOrDefault(s.Name)));
    }

    /// <summary>See <see cref="CheckedGroupSettings.ChangeAsync"/>.</summary>
    public Task ChangeAsync(Caller caller, string group, IEnumerable<TopicConfigChange> changes, bool resetsOthers, bool validateOnly) =>
        _settings.ChangeAsync(caller, group, changes, resetsOthers, validateOnly);

    private static SettingInfo Describe(GroupSetting setting, string? value)
    {
        SettingSynonym fallback = new(setting.HasBrokerName ? $"group.{setting.Name}" : setting.Name, setting.Default, SettingSource.Default);
        SettingSynonym[] places = value is null ? [fallback] : [new(setting.Name, value, SettingSource.Group), fallback];
        return new SettingInfo(
            setting.Name, places[0].Value, SettingInfo.TypeOf(setting.Type), places[0].Source, ReadOnly: false,
            setting.Effect ?? "No effect here.", places);
    }
}
