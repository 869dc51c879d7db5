using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>The settings of the whole cluster.</summary>
internal sealed class SettingSection() : Section("settings")
{
    private Entry _entry = null!;
    private Dictionary<string, string> _wanted = [];

    public override void Read(Field section, Mistakes mistakes)
    {
        _entry = new Entry(section, [.. ClusterSettings.Known.Keys]);
        _wanted = mistakes.ReadAll(section.Members(), field => ClusterSettings.Check([new(field.Key, ValueOf(field))])[field.Key]!);
    }

    public override Task PlanAsync(Plan plan, Place section) =>
        plan.Only?.Contains(_entry) == false ? Task.CompletedTask : plan.TryAsync(Place.Of(_entry), _ => CompareAsync(plan));

    public override IEnumerable<string> ListClaims(Plan plan) =>
        plan.Caller.May(RightTo.AlterClusterSettings) ? _wanted.Keys.Select(name => ClaimOf(plan, name)) : [];

    public override Task<JsonNode?> ExportAsync(Plan plan)
    {
        plan.Caller.Demand(RightTo.DescribeClusterSettings);
        return Task.FromResult<JsonNode?>(Shown.Settings(plan.Broker.Cluster.Settings.Values));
    }

    private static string ClaimOf(Plan plan, string name) => Claim.OfSetting(plan.Memory.AgentGroup, name);

    // Helm turns the word off into false.
    private static string ValueOf(Field field) => field.Key switch
    {
        ClusterSettings.BalanceName when field.Text() == "false" => "off",
        _ when field.Key.EndsWith(".enable", StringComparison.Ordinal) => field.Flag().ToString(),
        _ => field.Amount(),
    };

    private Task CompareAsync(Plan plan)
    {
        plan.Caller.Demand(RightTo.DescribeClusterSettings);
        IReadOnlyDictionary<string, string> present = plan.Broker.Cluster.Settings.Values;
        foreach ((string name, string? value) in Shown.Difference(present, _wanted, Prunes))
        {
            plan.Caller.Demand(RightTo.AlterClusterSettings);
            plan.Changes.Add(new Change(
                Place.Of(_entry, name), Verb.Alter, "setting", name, Shown.Step(name, present.GetValueOrDefault(name), value),
                () => plan.Checked.ChangeSettingsAsync([new(name, value)], plan.Cancellation))
            {
                Pruned = value is null ? [ClaimOf(plan, name)] : [],
            });
        }
        return Task.CompletedTask;

        bool Prunes(string name) => plan.MayPrune(Place.Of(_entry), ClaimOf(plan, name), $"setting {name}");
    }
}
