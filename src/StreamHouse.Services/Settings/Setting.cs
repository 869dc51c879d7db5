using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Services.Settings;

/// <summary>One setting: a property of an options record, with the names an operator uses for it.</summary>
internal sealed class Setting
{
    private Setting(OptionSection section, PropertyInfo property, object? defaultValue)
    {
        Section = section;
        Property = property;
        Key = section.Name.Length == 0 ? property.Name : $"{section.Name}:{property.Name}";
        string prefix = section.Name.Split(':') is [var kind, var name] ? $"{Snake(kind)}__{OptionSection.VariablePart(name)}" : Snake(section.Name);
        EnvironmentVariable = "STREAMHOUSE_" + (prefix.Length == 0 ? "" : prefix + "__") + Snake(property.Name);
        Range = property.GetCustomAttribute<RangeAttribute>();
        IsRequired = property.GetCustomAttribute<RequiredAttribute>() is not null;
        DefaultText = SettingText.Format(defaultValue);
    }

    public OptionSection Section { get; }

    public PropertyInfo Property { get; }

    /// <summary>The key in appsettings.json and in <c>--set</c>: <c>Section:Property</c>.</summary>
    public string Key { get; }

    public string EnvironmentVariable { get; }

    /// <summary>The allowed range. Null if any value of the type is allowed.</summary>
    public RangeAttribute? Range { get; }

    public bool IsRequired { get; }

    public string DefaultText { get; }

    /// <summary>The accepted values, for the documentation and error messages.</summary>
    public string RangeText
    {
        get
        {
            Type type = Nullable.GetUnderlyingType(Property.PropertyType) ?? Property.PropertyType;
            if (Range is { } range)
            {
                return $"{SettingText.Format(Limit(range.Minimum, type))} to {SettingText.Format(Limit(range.Maximum, type))}";
            }
            return type.IsEnum ? string.Join(", ", Enum.GetNames(type)) : type == typeof(bool) ? "true, false" : type == typeof(string) ? "text" : "any";
        }
    }

    /// <summary>The settings of a section, in declaration order.</summary>
    public static IEnumerable<Setting> Of(OptionSection section)
    {
        object defaults = section.Create();
        foreach (PropertyInfo property in defaults.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            // A nested record has its own section.
            if (property.CanWrite && SettingText.Supports(property.PropertyType) && !section.Hidden.Contains(property.Name))
            {
                yield return new Setting(section, property, property.GetValue(defaults));
            }
        }
    }

    /// <summary>Whether the setting counts bytes, or bytes per second.</summary>
    public bool IsSize => Property.Name.Contains("Bytes", StringComparison.Ordinal)
        && Type.GetTypeCode(Nullable.GetUnderlyingType(Property.PropertyType) ?? Property.PropertyType) is TypeCode.Int32 or TypeCode.Int64;

    /// <summary>Parses a value. A size may have a unit.</summary>
    /// <exception cref="FormatException">The text is not a value of the setting's type.</exception>
    public object Parse(string text) => SettingText.Parse(
        Property.PropertyType,
        IsSize && text.Any(char.IsAsciiDigit) && !text.TrimStart('-').All(char.IsAsciiDigit) ? SettingText.Format(Sizes.ParseRate(text)) : text);

    /// <summary>Whether a parsed value is in the range.</summary>
    public bool Accepts(object value)
    {
        if (Range is not { } range)
        {
            return true;
        }
        var comparable = (IComparable)value;
        return comparable.CompareTo(Limit(range.Minimum, value.GetType())) >= 0 && comparable.CompareTo(Limit(range.Maximum, value.GetType())) <= 0;
    }

    /// <summary>The limits of the range of a number.</summary>
    public (long Minimum, long Maximum) Limits =>
        ((long)Limit(Range!.Minimum, typeof(long)), (long)Limit(Range.Maximum, typeof(long)));

    private static object Limit(object limit, Type type) =>
        limit is string text ? SettingText.Parse(type, text) : Convert.ChangeType(limit, type, CultureInfo.InvariantCulture);

    private static string Snake(string name)
    {
        StringBuilder text = new(name.Length + 8);
        for (int i = 0; i < name.Length; i++)
        {
            if (i > 0 && char.IsUpper(name[i]) && !char.IsUpper(name[i - 1]) && !char.IsDigit(name[i - 1]))
            {
                text.Append('_');
            }
            text.Append(char.ToUpperInvariant(name[i]));
        }
        return text.ToString();
    }
}
