using StreamHouse.Contracts;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security;

/// <summary>Lists and changes users, ACLs and quotas for a caller. Each method demands the right, and each change is in the audit log.</summary>
internal sealed class CheckedRules(Caller caller)
{
    /// <summary>Why a server without logins refuses requests about ACLs.</summary>
    public const string NoLogins =
        "This server has no logins, so every client may do everything. Start it with --create-admin (docs/operate/security.md).";

    private RuleKeeper Rules => caller.Access.Rules;

    public IReadOnlyDictionary<string, User> ListUsers()
    {
        caller.Demand(RightTo.ListUsers);
        return Rules.Current.Users;
    }

    public Task AddUserAsync(string name, string password, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeUsers);
        var added = User.WithPassword(name, password);
        return ChangeUserAsync(
            caller.Describe(AuditAction.AddUser, name),
            old => old is null ? added : throw new BrokerException(BrokerErrorCode.UserAlreadyExists, $"The user '{name}' exists already."), ct);
    }

    public Task ChangePasswordAsync(string name, string password, CancellationToken ct)
    {
        bool isOwn = caller.Login.Method == LoginMethod.Password && caller.Login.User == name && !caller.Login.IsReadOnly;
        if (isOwn)
        {
            caller.Access.Limits.AdmitPasswordChange(name);
        }
        else
        {
            caller.Demand(RightTo.ChangeUsers);
        }
        var changed = User.WithPassword(name, password);
        return ChangeUserAsync(caller.Describe(AuditAction.ChangePassword, name), Apply, ct);

        // Otherwise an attacker with the old password could delay this request, and overwrite the owner's new password.
        User Apply(User? old) => isOwn && !caller.Access.Authenticator.IsCurrent(caller.Login)
            ? throw new BrokerException(BrokerErrorCode.Unauthenticated, "The password has changed since this login.")
            : Require(old, name) with { Credentials = changed.Credentials };
    }

    public Task RemoveUserAsync(string name, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeUsers);
        return ChangeUserAsync(caller.Describe(AuditAction.RemoveUser, name), old => Require(old, name) with { Credentials = [] }, ct);
    }

    /// <summary>Sets and removes single credentials of a user, all or none. The user exists while it has one.</summary>
    /// <param name="name">A valid name.</param>
    /// <param name="changes">The new credentials. Null removes one.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.UnknownUser"/>: a credential to remove does not exist.</exception>
    public Task ChangeCredentialsAsync(string name, IReadOnlyDictionary<ScramMechanism, ScramCredential?> changes, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeUsers);
        string details = string.Join(", ", changes.Select(c => $"{(c.Value is null ? "remove" : "set")} {c.Key.SaslName()}"));
        AuditAction action = !Rules.Current.Users.TryGetValue(name, out User? known) ? AuditAction.AddUser
            : changes.Values.All(c => c is null) && known.Credentials.All(c => changes.ContainsKey(c.Mechanism)) ? AuditAction.RemoveUser
            : AuditAction.ChangePassword;
        return ChangeUserAsync(caller.Describe(action, name, details), Apply, ct);

        User Apply(User? old) => changes.Any(c => c.Value is null && old?.Find(c.Key) is null)
            ? throw new BrokerException(BrokerErrorCode.UnknownUser, $"The user '{name}' has no such credential.")
            : (old ?? new User(name, [])) with
            {
                Credentials = [.. Enum.GetValues<ScramMechanism>().Select(m => changes.GetValueOrDefault(m, old?.Find(m))).OfType<ScramCredential>()],
            };
    }

    public IReadOnlyList<Acl> ListAcls()
    {
        DemandWithLogins(RightTo.ListAcls);
        return Rules.Current.Acls.All;
    }

    /// <summary>Adds all ACLs or none. One that a mirror has copied, or that a file has granted, then stays without them.</summary>
    public Task AddAclsAsync(IReadOnlyList<Acl> acls, CancellationToken ct) => AddAclsAsync(acls, isByHand: true, ct);

    /// <summary>Adds the ACLs of a file, all or none.</summary>
    public Task AddDeclaredAclsAsync(IReadOnlyList<Acl> acls, CancellationToken ct) => AddAclsAsync(acls, isByHand: false, ct);

    /// <summary>Removes ACLs, and returns them.</summary>
    public Task<IReadOnlyList<Acl>> RemoveAclsAsync(Func<Acl, bool> isSelected, CancellationToken ct)
    {
        DemandWithLogins(RightTo.ChangeAcls);
        return ChangeAclsAsync(AuditAction.RemoveAcl, rules => rules.Acls.All.Where(isSelected), changes => changes.Remove, ct);
    }

    public IReadOnlyList<Quota> ListQuotas()
    {
        caller.Demand(RightTo.ListQuotas);
        return Rules.Current.Quotas.All;
    }

    /// <summary>Changes quotas of an entity, all or none. A null value removes a quota.</summary>
    public Task ChangeQuotasAsync(QuotaEntity entity, IReadOnlyDictionary<string, double?> values, CancellationToken ct)
    {
        caller.Demand(RightTo.ChangeQuotas);
        Quota.Check(entity, values);
        string details = string.Join(", ", values.Select(v => v.Value is null ? $"reset {v.Key}" : $"{v.Key}={v.Value}"));
        return ChangeAsync(caller.Describe(AuditAction.ChangeQuotas, entity.ToString(), details), Apply, ct);

        void Apply(AccessRules rules, RuleChanges changes)
        {
            IEnumerable<KeyValuePair<string, double>> kept = rules.Find(Rule.IdOf(entity))?.Quota?.Values.Where(v => !values.ContainsKey(v.Key))
                ?? [];
            IEnumerable<KeyValuePair<string, double>> set = values.Where(v => v.Value is not null)
                .Select(v => KeyValuePair.Create(v.Key, v.Value!.Value));
            changes.Put(new Quota(entity, kept.Concat(set).ToDictionary()));
        }
    }

    /// <summary>Changes the schema or the masks of a topic, and returns the new rules.</summary>
    /// <param name="change">The audit event. Its resource is the topic.</param>
    /// <param name="apply">Makes the new rules from the old ones.</param>
    /// <param name="ct">Cancels the wait.</param>
    public Task<RecordRules> ChangeRecordRulesAsync(AuditEvent change, Func<RecordRules, RecordRules> apply, CancellationToken ct) =>
        ChangeRecordRulesAsync(RightTo.AlterRecordRules, change, apply, ct);

    /// <summary>Gives the name of a new branch the schema and the masks of its original. Masks that the name already has stay.</summary>
    public async Task InheritRecordRulesAsync(string original, string branch, Right right, bool isDryRun, CancellationToken ct)
    {
        AccessRules rules = await Rules.ReadAsync(ct);
        if (rules.Records.GetValueOrDefault(original) is not { } inherited)
        {
            return;
        }
        if (isDryRun)
        {
            _ = rules.Records.GetValueOrDefault(branch)?.Inherit(inherited);
            return;
        }
        AuditEvent change = caller.Describe(AuditAction.ChangeMasks, branch, $"inherited from {original}");
        await ChangeRecordRulesAsync(right, change, own => own.Inherit(inherited), ct);
    }

    private async Task<RecordRules> ChangeRecordRulesAsync(Right right, AuditEvent change, Func<RecordRules, RecordRules> apply, CancellationToken ct)
    {
        caller.Demand(right, right.Type == ResourceType.Cluster ? Acl.ClusterName : change.Resource);
        RecordRules changed = new(change.Resource);
        await ChangeAsync(change, Apply, ct);
        return changed;

        void Apply(AccessRules rules, RuleChanges changes)
        {
            changed = apply(rules.Records.GetValueOrDefault(change.Resource) ?? new(change.Resource));
            changes.Put(rules.RequireRoom(changed));
        }
    }

    private static User Require(User? user, string name) =>
        user ?? throw new BrokerException(BrokerErrorCode.UnknownUser, $"There is no user '{name}'.");

    private void DemandWithLogins(Right right)
    {
        if (!caller.Access.HasLogins)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, NoLogins);
        }
        caller.Demand(right);
    }

    private Task ChangeUserAsync(AuditEvent change, Func<User?, User> apply, CancellationToken ct) =>
        ChangeAsync(change, (rules, changes) => changes.Put(KeepSuperUser(apply(rules.Users.GetValueOrDefault(change.Resource)), rules)), ct);

    // Only a restart with --reset-admin would bring a super user back, and backups need one.
    private User KeepSuperUser(User changed, AccessRules rules) =>
        changed.Credentials.Count > 0 || !caller.Access.ListSuperUsers(rules).SequenceEqual([changed.Name]) ? changed : throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"'{changed.Name}' is the only super user. Name another one in Security:SuperUsers first.");

    // While logins are turned on server by server, nobody may take over an account through a server that has none yet.
    private Task ChangeAsync(AuditEvent change, Action<AccessRules, RuleChanges> apply, CancellationToken ct) => caller.AuditAsync(
        change, () => Rules.ChangeAsync(
            (rules, changes) => apply(
                caller.Access.HasLogins || rules.Secret is not { HasLogins: true } ? rules : throw new BrokerException(
                    BrokerErrorCode.ClusterNotAuthorized, "The cluster has used logins, but this server has them off. Use a server with logins."),
                changes),
            ct));

    private Task<IReadOnlyList<Acl>> AddAclsAsync(IReadOnlyList<Acl> acls, bool isByHand, CancellationToken ct)
    {
        DemandWithLogins(RightTo.ChangeAcls);
        foreach (Acl acl in acls)
        {
            acl.ThrowIfInvalid();
        }
        return ChangeAclsAsync(
            AuditAction.AddAcl, rules => acls.Distinct().Where(acl => IsNew(rules.Find(Rule.IdOf(acl)))),
            changes => isByHand ? changes.PutByHand : changes.Put, ct);

        bool IsNew(Rule? stored) => stored is null or { CopiedFor: not null } || (isByHand && stored.IsByHand != true);
    }

    private async Task<IReadOnlyList<Acl>> ChangeAclsAsync(
        AuditAction action, Func<AccessRules, IEnumerable<Acl>> select, Func<RuleChanges, Action<Acl>> change, CancellationToken ct)
    {
        List<Acl> changed = [];
        try
        {
            await Rules.ChangeAsync((rules, changes) => (changed = [.. select(rules)]).ForEach(change(changes)), ct);
        }
        catch (BrokerException e)
        {
            await caller.Access.Audit.RecordAsync(Events().Select(change => change.After(e.Code)));
            throw;
        }
        await caller.Access.Audit.RecordAsync(Events());
        return changed;

        IEnumerable<AuditEvent> Events() => changed.Select(acl => caller.Describe(action, acl.Name, acl.ToString()));
    }
}

internal readonly partial record struct AuditAction
{
    public static AuditAction AddUser => Named();
    public static AuditAction ChangePassword => Named();
    public static AuditAction RemoveUser => Named();
    public static AuditAction AddAcl => Named();
    public static AuditAction RemoveAcl => Named();
    public static AuditAction ChangeQuotas => Named();
    public static AuditAction ChangeMasks => Named();
}
