using System.Text.Json.Nodes;
using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying.Plans;
using StreamHouse.Hosting.Applying.Reading;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;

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

    // A right that was revoked by hand stays declared, so that no start grants it again.
    public override IEnumerable<string> ListClaims(Plan plan) => Entries.SelectMany(pair => pair.Wanted)
        .Where(acl => plan.Caller.May(RightTo.ChangeAcls) && (Find(plan, acl) is not null || plan.Memory.Declares(Claim.OfRight(acl))))
        .Select(Claim.OfRight);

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

    protected override string NameOf(Acl[] wanted) => Show(wanted);

    private static string Show(params Acl[] acls) => $"right of {UserOf(acls[0])} ({Describe(acls[0], acls.Select(acl => acl.Operation).Order())})";

    private static Rule? Find(Plan plan, Acl acl) => plan.Caller.Access.Rules.Current.Find(Rule.IdOf(acl));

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
        new(place, verb, "right", UserOf(acl), Describe(acl, acl.Operation), () => batch.Value)
        {
            Batch = batch,
            Loss = verb == Verb.Delete && acl.Permission == AclPermission.Deny
                ? $"This deletes a denial, so other rights can open what it has closed: the {Show(acl)}."
                : null,
            DeletesShared = verb == Verb.Delete,
            Pruned = verb == Verb.Delete ? [Claim.OfRight(acl)] : [],
        };

    private static bool MayGrant(Plan plan, Entry entry, Acl acl)
    {
        if (!plan.Memory.IsOfStart || acl.Permission != AclPermission.Allow || !plan.Memory.Declares(Claim.OfRight(acl)))
        {
            return true;
        }
        plan.Warn(Place.Of(entry), $"The {Show(acl)} was revoked by hand, and stays so. Remove it here, or grant it with 'streamctl apply'.");
        return false;
    }

    private static bool MayRevoke(Plan plan, Place section, Acl acl)
    {
        if (!plan.Memory.IsOfStart)
        {
            return plan.MayPrune(section, Claim.OfRight(acl), Show(acl));
        }
        if (!plan.IsDropped(section, Claim.OfRight(acl), Show(acl)))
        {
            return false;
        }
        if (acl.Permission == AclPermission.Deny)
        {
            plan.Warn(section, $"The {Show(acl)} stays, because its end can open data to that user. Remove it with 'streamctl acl remove'.");
            return false;
        }
        if (Find(plan, acl) is { IsByHand: true })
        {
            plan.Warn(section, $"The {Show(acl)} stays, because it was also granted by hand. Revoke it with 'streamctl acl remove'.");
            return false;
        }
        return true;
    }

    // One write adds them all, so that a permission never holds without the denials that limit it.
    private static async Task GrantAsync(Plan plan, List<Acl> acls)
    {
        await plan.Memory.ReserveAsync(acls.Select(Claim.OfRight), plan.Cancellation);
        await new CheckedRules(plan.Caller).AddDeclaredAclsAsync(acls, plan.Cancellation);
    }

    private void Compare(Plan plan, Place section)
    {
        List<Acl> present = [.. ListManaged(plan)];
        List<(Entry Entry, Acl Acl)> wanted = [.. EntriesOf(plan).SelectMany(pair => pair.Wanted.Select(acl => (pair.Entry, acl)))];
        List<(Entry Entry, Acl Acl)> added = [.. wanted.ExceptBy(present, pair => pair.Acl).Where(pair => MayGrant(plan, pair.Entry, pair.Acl))];
        List<Acl> removed = [.. present.Except(Entries.SelectMany(pair => pair.Wanted)).Where(acl => MayRevoke(plan, section, acl))];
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
        Lazy<Task> addition = new(() => GrantAsync(plan, [.. added.Select(pair => pair.Acl)]));
        Lazy<Task> removal = new(() => rules.RemoveAclsAsync(removed.ToHashSet().Contains, plan.Cancellation));
        plan.Changes.AddRange(added.Select(pair => ChangeOf(Place.Of(pair.Entry), Verb.Create, pair.Acl, addition)));
        plan.Changes.AddRange(removed.Select(acl => ChangeOf(section, Verb.Delete, acl, removal)));
    }
}
