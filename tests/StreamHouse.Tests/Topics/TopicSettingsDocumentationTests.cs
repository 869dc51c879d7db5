using System.Text;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Topics;

/// <summary>The table of topic settings in docs/use/kafka.md must match the catalog.</summary>
public sealed class TopicSettingsDocumentationTests
{
    [Fact]
    public void Guide_has_every_setting_with_its_default_and_effect() =>
        File.ReadAllText(Repository.PathOf("docs/use/kafka.md")).ShouldContain(Table(), Case.Sensitive);

    private static string Table()
    {
        StringBuilder table = new("| setting | default | accepts | effect |\n| --- | --- | --- | --- |\n");
        foreach (TopicSetting setting in TopicSettings.All.OrderByDescending(s => s.HasEffect))
        {
            string value = setting.Default.Length > 0 ? $"`{setting.Default}`" : "empty";
            table.Append($"| `{setting.Name}` | {value} | {setting.Accepted} | {(setting.HasEffect ? "" : "None. ")}{setting.Description} |\n");
        }
        return table.ToString();
    }
}
