using System.Reflection;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Tests.Server;

/// <summary>
/// Compares docs/reference/configuration.md with the options records: it lists exactly their settings, with the true defaults and ranges.
/// </summary>
public sealed class ConfigurationDocumentationTests
{
    private static readonly string Document = File.ReadAllText(Repository.PathOf("docs/reference/configuration.md"));

    public static TheoryData<string> Keys => [.. ProgramFeatures.Settings.All.Select(s => s.Key)];

    [Theory]
    [MemberData(nameof(Keys))]
    public void Setting_is_documented_with_its_default_and_range(string key)
    {
        Setting setting = ProgramFeatures.Settings.Find(key)!;

        Rows().ShouldContainKey(key, "docs/reference/configuration.md has no row for it.");
        (string defaultText, string range, string meaning) = Rows()[key];

        defaultText.ShouldBe(setting.DefaultText.Length == 0 ? "" : $"`{setting.DefaultText}`");
        range.ShouldBe(setting.RangeText);
        meaning.Length.ShouldBeGreaterThan(10);
    }

    [Fact]
    public void Documented_settings_exist() => Rows().Keys.Except(ProgramFeatures.Settings.All.Select(s => s.Key)).ShouldBeEmpty();

    [Fact]
    public void Every_exit_code_is_documented()
    {
        foreach (FieldInfo code in typeof(ExitCode).GetFields(BindingFlags.Public | BindingFlags.Static))
        {
            Document.ShouldContain($"| {code.GetRawConstantValue()} | ");
        }
    }

    [Fact]
    public void Every_alias_is_documented()
    {
        foreach ((string variable, string key) in SettingCatalog.EnvironmentAliases)
        {
            Document.ShouldContain($"| `{variable}` | `{key}` |");
        }
    }

    [Fact]
    public void Every_options_record_is_bound()
    {
        Type[] bound = [.. ProgramFeatures.Settings.Sections.Select(s => s.Create().GetType()).Distinct()];

        IEnumerable<Type> records = bound.Select(t => t.Assembly).Append(typeof(StreamHouse.Contracts.IBroker).Assembly).Distinct()
            .SelectMany(assembly => assembly.GetTypes())
            .Where(t => t.Name.EndsWith("Options", StringComparison.Ordinal) && t.IsClass && !t.IsNested && t.GetMethod("<Clone>$") is not null);

        records.Except(bound).Select(t => t.FullName).ShouldBeEmpty("Options that cannot be set: register them with their feature or remove them.");
    }

    private static Dictionary<string, (string Default, string Range, string Meaning)> Rows()
    {
        Dictionary<string, (string, string, string)> rows = [];
        foreach (string line in Document.Split('\n').Where(l => l.StartsWith("| `", StringComparison.Ordinal)))
        {
            string[] cells = [.. line.Trim().Trim('|').Split('|').Select(c => c.Trim())];
            if (cells.Length == 4)
            {
                rows.Add(cells[0].Trim('`'), (cells[1], cells[2], cells[3]));
            }
        }
        return rows;
    }
}
