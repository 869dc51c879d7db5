using System.ComponentModel.DataAnnotations;
using System.Globalization;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Settings;

/// <summary>Turns the texts of the settings into options records.</summary>
internal static class SettingBinder
{
    /// <summary>Binds and validates all settings.</summary>
    /// <exception cref="InvalidSettingsException">At least one setting is invalid. The exception lists all errors.</exception>
    public static ServerSettings Bind(this SettingValues values)
    {
        List<string> failures = [.. values.Failures];
        Dictionary<string, object> options = [];
        List<SettingInForce> inForce = [];
        // The section with the limit of the whole process comes first.
        long memoryBytes = MemoryShares.AutomaticBytes;
        foreach ((OptionSection section, (Setting Setting, SettingValue? Value)[] given) in values.ListSections())
        {
            object record = section.Create();
            foreach ((Setting setting, SettingValue? found) in given)
            {
                if (found is { } value)
                {
                    Assign(record, setting, value, failures);
                }
                else if (HolderDefaults.Of(setting, options.Values, memoryBytes) is { } derived)
                {
                    setting.Property.SetValue(record, derived);
                }
                else if (MemoryShares.DefaultOf(setting, memoryBytes) is { } share)
                {
                    setting.Property.SetValue(record, Convert.ChangeType(share, setting.Property.PropertyType, CultureInfo.InvariantCulture));
                }
            }
            inForce.AddRange(given.Select(g => new SettingInForce(g.Setting, record, g.Value?.Source ?? "")));
            // Invalid settings keep their defaults here, so that one run reports the errors of the other settings too.
            string prefix = section.Name.Length == 0 ? "" : section.Name + ":";
            failures.AddRange(section.Problems(record).Select(p => prefix + p));
            if (record is IValidatableObject validatable)
            {
                failures.AddRange(validatable.Validate(new ValidationContext(record))
                    .Select(r => $"{string.Join(", ", r.MemberNames.Select(m => prefix + m))}: {r.ErrorMessage}"));
            }
            // Several records can share a section. Only the first is found by its name.
            options.Add(options.ContainsKey(section.Name) ? prefix + record.GetType().Name : section.Name, record);
            memoryBytes = (record as ServerOptions)?.MemoryBytesMax ?? memoryBytes;
        }
        ServerSettings settings = new(options, [.. values.Warnings, .. values.FindLeftovers()]) { InForce = inForce };
        failures.AddRange(values.Catalog.FindProblems(settings));
        return failures.Count == 0 ? settings : throw new InvalidSettingsException([.. failures, .. values.FindLeftovers()]);
    }

    private static void Assign(object record, Setting setting, SettingValue value, List<string> failures)
    {
        if (value.Text.Length == 0 && (setting.IsRequired || setting.Property.PropertyType.IsValueType))
        {
            failures.Add($"{setting.Key}: the value is empty ({value.Source}).");
            return;
        }
        try
        {
            object parsed =
                setting.Parse(setting.Property.PropertyType == typeof(string) ? PathSettings.Expand(setting.Key, value.Text) : value.Text);
            if (setting.Accepts(parsed))
            {
                setting.Property.SetValue(record, parsed);
            }
            else
            {
                failures.Add($"{setting.Key}: {value.Text} is out of range, {setting.RangeText} is allowed ({value.Source}).");
            }
        }
        catch (FormatException e)
        {
            failures.Add($"{setting.Key}: {e.Message} ({value.Source})");
        }
    }
}
