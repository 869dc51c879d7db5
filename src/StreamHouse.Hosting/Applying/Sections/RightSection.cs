using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Hosting.Applying.Sections;

/// <summary>The ACLs. An entry has one user and one resource, and any number of operations.</summary>
internal sealed class RightSection() : ListSection<Acl[]>("rights", ["user", "allow", "deny", .. Resources.Keys, "prefix", "host"])
{
    private static readonly Dictionary<string, ResourceType> Resources = new()
    {
        ["topic"] = ResourceType.Topic,
        ["group"] = ResourceType.Group,
        ["transactionalId"] = ResourceType.TransactionalId,
        ["subject"] = ResourceType.Subject,
        ["cluster"] = ResourceType.Cluster,
    };

    private static readonly AclOperation[] Known = [.. Enum.GetValues<AclOperation>().Where(operation => operation != AclOperation.Any)];

    public override bool BindsCaller => true;

    public override Task PlanAsync(Plan plan, Place section)
    {
        if (plan.Caller.Access.HasLogins)
        {
            Compare(plan, section);
        }
        else if (Entries.Count > 0)
        {
            plan.Warn(section, $"The rights are skipped. {CheckedRules.NoLogins}");
        }
        return Task.CompletedTask;
    }

    public override Task<JsonNode?> ExportAsync(Plan plan) => Task.FromResult<JsonNode?>(plan.Caller.Access.HasLogins
        ? new JsonArray([.. ListManaged(plan).GroupBy(acl => acl with { Operation = AclOperation.All }).Select(Export)])
        : null);

    protected override Acl[] Read(Entry entry, Mistakes mistakes)
    {
        string user = entry.Require("user").Name();
        Field resource = entry.Require([.. Resources.Keys]);
        Field operations = entry.Require("allow", "deny");
        bool isPrefix = entry["prefix"]?.Flag() ?? false;
        Acl rule = new(
            Resources[resource.Key], ReadResource(resource, isPrefix), isPrefix ? PatternType.Prefixed : PatternType.Literal,
            user.StartsWith(Acl.UserPrefix, StringComparison.Ordinal) ? user : Acl.UserPrefix + user,
            entry["host"]?.Name(Acl.ThrowIfNoHost) ?? Acl.Wildcard, AclOperation.All,
            operations.Key == "deny" ? AclPermission.Deny : AclPermission.Allow);
        rule.ThrowIfInvalid();
        Acl[] rules = [.. operations.OneOrMore().Select(word => rule with { Operation = word.Choice(Known) }).Distinct()];
        return rules.Length > 0 ? rules : throw operations.Refuse("needs an operation, such as read.");
    }

    protected override string NameOf(Acl[] wanted) =>
        $"right of {UserOf(wanted[0])} ({Describe(wanted[0], wanted.Select(acl => acl.Operation).Order())})";

    private static string ReadResource(Field resource, bool isPrefix)
    {
        if (Resources[resource.Key] == ResourceType.Cluster)
        {
            return resource.Flag() ? Acl.ClusterName : throw resource.Refuse("can only be true.");
        }
        return HasLiteralStar(resource.Name(), isPrefix)
            ? throw resource.Refuse("cannot end with *. Use \"*\" alone for all names, or the beginning of the names with 'prefix: true'.")
            : resource.Name();
    }

    private static bool HasLiteralStar(string name, bool isPrefix) => name.EndsWith('*') && (isPrefix || name != Acl.Wildcard);

    private static string KeyOf(Acl acl) => Resources.First(resource => resource.Value == acl.Type).Key;

    private static string UserOf(Acl acl) =>
        acl.Principal[Acl.UserPrefix.Length..] is [_, ..] name && !name.StartsWith(Acl.UserPrefix, StringComparison.Ordinal) ? name : acl.Principal;

    private static string Describe(Acl acl, params IEnumerable<AclOperation> operations) =>
        $"{FieldValues.WordOf(acl.Permission)} {Shown.List(operations.Select(operation => FieldValues.WordOf(operation)))} on {KeyOf(acl)}"
        + (acl.Pattern == PatternType.Prefixed ? " prefix" : "")
        + (acl.Type == ResourceType.Cluster ? "" : $" {acl.Name}")
        + (acl.Host == Acl.Wildcard ? "" : $" from {acl.Host}");

    // Mirrors own the ACLs that they copy. Kafka's tools can also store some that a file cannot express.
    private static IEnumerable<Acl> ListManaged(Plan plan) => new CheckedRules(plan.Caller).ListAcls()
        .Except(plan.Caller.Access.Rules.Current.CopiedAcls.Keys)
        .Where(acl => Resources.ContainsValue(acl.Type) && acl.Principal.StartsWith(Acl.UserPrefix, StringComparison.Ordinal))
        .Where(acl => Acl.IsHost(acl.Host) && !HasLiteralStar(acl.Name, acl.Pattern == PatternType.Prefixed))
        .OrderBy(acl => acl.Principal, StringComparer.Ordinal).ThenBy(acl => Describe(acl), StringComparer.Ordinal).ThenBy(acl => acl.Operation);

    private static JsonObject Export(IGrouping<Acl, Acl> rules) => Shown.Entry(
        ("user", UserOf(rules.Key)),
        (FieldValues.WordOf(rules.Key.Permission), new JsonArray([.. rules.Select(acl => JsonValue.Create(FieldValues.WordOf(acl.Operation)))])),
        (KeyOf(rules.Key), rules.Key.Type == ResourceType.Cluster ? true : rules.Key.Name),
        ("prefix", rules.Key.Pattern == PatternType.Prefixed ? true : null),
        ("host", rules.Key.Host == Acl.Wildcard ? null : rules.Key.Host));

    private static bool IsOwn(Caller caller, Acl acl) =>
        !caller.IsSuper && acl.Permission == AclPermission.Allow && (UserOf(acl) == caller.Login.User || UserOf(acl) == caller.Login.Alias);

    private static bool LocksOut(Caller caller, IEnumerable<Acl> after)
    {
        int needed = Operations.Bit(RightTo.ChangeAcls.Operation) | Operations.Bit(RightTo.ListAcls.Operation);
        Grants grants = new AclIndex([.. after]).Of(caller.Login.User, caller.Origin.Address, caller.Login.Alias);
        return !caller.IsSuper && (grants.On(ResourceType.Cluster, Acl.ClusterName) & needed) != needed;
    }

    private static Change ChangeOf(Place place, Verb verb, Acl acl, Lazy<Task> batch) =>
        new(place, verb, "right", UserOf(acl), Describe(acl, acl.Operation), () => batch.Value) { Batch = batch, DeletesShared = verb == Verb.Delete };

    private void Compare(Plan plan, Place section)
    {
        List<Acl> present = [.. ListManaged(plan)];
        List<(Entry Entry, Acl Acl)> wanted = [.. EntriesOf(plan).SelectMany(pair => pair.Wanted.Select(acl => (pair.Entry, acl)))];
        List<(Entry Entry, Acl Acl)> added = [.. wanted.ExceptBy(present, pair => pair.Acl)];
        List<Acl> removed = plan.Prunes ? [.. present.Except(wanted.Select(pair => pair.Acl))] : [];
        if (removed.RemoveAll(acl => IsOwn(plan.Caller, acl)) > 0)
        {
            plan.Warn(section, $"The rights of '{plan.Caller.Login.User}' are not pruned, because that user applies the file.");
        }
        if (added.Count + removed.Count == 0)
        {
            return;
        }
        plan.Caller.Demand(RightTo.ChangeAcls);
        CheckedRules rules = new(plan.Caller);
        if (LocksOut(plan.Caller, rules.ListAcls().Except(removed).Union(added.Select(pair => pair.Acl))))
        {
            plan.Refuse(section, $"These rights would lock out '{plan.Caller.Login.User}'. Allow that user alter and describe on the cluster.");
            return;
        }

        // One write adds them all, so that a permission never holds without the denials that limit it.
        Lazy<Task> addition = new(() => rules.AddAclsAsync([.. added.Select(pair => pair.Acl)], plan.Cancellation));
        Lazy<Task> removal = new(() => rules.RemoveAclsAsync(removed.ToHashSet().Contains, plan.Cancellation));
        plan.Changes.AddRange(added.Select(pair => ChangeOf(Place.Of(pair.Entry), Verb.Create, pair.Acl, addition)));
        plan.Changes.AddRange(removed.Select(acl => ChangeOf(section, Verb.Delete, acl, removal)));
    }
}
