using System.Globalization;
using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.PlainText;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>The quotas of users, client ids and addresses.</summary>
internal sealed class QuotaSection() : ListSection<Quota>("quotas", ["user", "client", "ip", .. Names])
{
    private const string Each = "*";

    private static readonly string[] Names = [.. QuotaKind.OfClients.Append(QuotaKind.Connections).Select(kind => kind.Name)];

    public override bool BindsCaller => true;

    public override Task PlanAsync(Plan plan, Place section)
    {
        Dictionary<QuotaEntity, Quota> others = new CheckedRules(plan.Caller).ListQuotas().ToDictionary(quota => quota.Entity);
        foreach ((Entry entry, Quota wanted) in EntriesOf(plan))
        {
            others.Remove(wanted.Entity, out Quota? present);
            Compare(plan, Place.Of(entry), wanted.Entity, present, wanted);
        }
        foreach (Quota unwanted in others.Values.Where(_ => plan.Prunes))
        {
            Compare(plan, section, unwanted.Entity, unwanted, wanted: null);
        }
        return Task.CompletedTask;
    }

    public override IEnumerable<string> ListClaims(Plan plan) => plan.Caller.May(RightTo.ChangeQuotas)
        ? Entries.SelectMany(pair => pair.Wanted.Values.Keys.Select(name => Claim.OfQuota(pair.Wanted.Entity, name)))
        : [];

    public override Task<JsonNode?> ExportAsync(Plan plan) => Task.FromResult<JsonNode?>(
        new JsonArray([.. new CheckedRules(plan.Caller).ListQuotas().OrderBy(NameOf, StringComparer.Ordinal).Select(Export)]));

    protected override Quota Read(Entry entry, Mistakes mistakes)
    {
        QuotaEntity entity = new(PartOf("user"), PartOf("client"), PartOf("ip"));
        List<Field> values = [.. Names.Select(name => entry[name]).OfType<Field>()];
        return new Quota(entity, mistakes.ReadAll(values.Count > 0 ? values : [entry.Require(Names)], ValueOf));

        string? PartOf(string key) => entry[key]?.Name() is var name && name == Each ? QuotaEntity.Default : name;

        double ValueOf(Field field)
        {
            double value = SettingUnits.ToQuota(field.Key, field.Amount());
            Quota.Check(entity, new Dictionary<string, double?> { [field.Key] = value });
            return value;
        }
    }

    protected override string NameOf(Quota wanted) => $"quota of {wanted.Entity}";

    private static string? Show(string? part) => part == QuotaEntity.Default ? Each : part;

    private static Dictionary<string, string> TextsOf(Quota? quota) => Names.Where(name => quota?.Values.ContainsKey(name) == true)
        .ToDictionary(name => name, name => quota!.Values[name].ToString(CultureInfo.InvariantCulture));

    private static JsonObject Export(Quota quota) => Shown.Entry(
    [
        ("user", Show(quota.Entity.User)),
        ("client", Show(quota.Entity.ClientId)),
        ("ip", Show(quota.Entity.Ip)),
        .. TextsOf(quota).Select(value => (value.Key, Shown.Json(value.Key, value.Value))),
    ]);

    private static void Compare(Plan plan, Place place, QuotaEntity entity, Quota? present, Quota? wanted)
    {
        SortedDictionary<string, string?> changes = Shown.Difference(
            TextsOf(present), TextsOf(wanted), name => plan.MayPrune(place, Claim.OfQuota(entity, name), $"{name} of {entity}"));
        if (changes.Count == 0)
        {
            return;
        }
        plan.Caller.Demand(RightTo.ChangeQuotas);
        Dictionary<string, double?> values = changes.ToDictionary(c => c.Key, c => c.Value is null ? null : wanted?.Values[c.Key]);
        bool removesAll = wanted is null && changes.Count == present?.Values.Count;
        Verb verb = present is null ? Verb.Create : removesAll ? Verb.Delete : Verb.Alter;
        string details = verb == Verb.Alter ? Shown.Changes(TextsOf(present), changes) : Shown.Values(TextsOf(wanted ?? present));
        plan.Changes.Add(new Change(
            place, verb, "quota", entity.ToString(), details,
            () => new CheckedRules(plan.Caller).ChangeQuotasAsync(entity, values, plan.Cancellation))
        {
            DeletesShared = wanted is null,
            Pruned = [.. changes.Where(change => change.Value is null).Select(change => Claim.OfQuota(entity, change.Key))],
        });
    }
}
