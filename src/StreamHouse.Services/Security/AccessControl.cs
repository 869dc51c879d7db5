using System.Diagnostics.Metrics;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Services.Security;

/// <summary>The logins, rights, limits and audit log of one server. All front ends share it.</summary>
internal sealed class AccessControl : IAsyncDisposable
{
    private readonly HashSet<string> _superUsers;
    private readonly CancellationTokenSource _stop = new();
    private Task _following = Task.CompletedTask;

    public AccessControl(IAccessStore store, SecurityOptions options, LimitOptions limits, Meter meter, TimeProvider clock, ILogger log)
    {
        (Options, Clock) = (options, clock);
        Metrics = new SecurityMetrics(meter);
        Rules = new RuleKeeper(store);
        Audit = new AuditLog(Metrics, clock, log);
        Limits = new ClientLimits(() => Rules.Current.Quotas, limits, Metrics, clock);
        Authenticator = new Authenticator(options, limits, Rules, Audit, Metrics, clock, log);
        Passes = new ConsolePasses(Rules, clock);
        HasLogins = options.Logins ?? true;
        _superUsers =
        [
            .. options.SuperUsers.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(name => name.StartsWith(Acl.UserPrefix, StringComparison.Ordinal) ? name[Acl.UserPrefix.Length..] : name),
        ];
    }

    public SecurityOptions Options { get; }

    public TimeProvider Clock { get; }

    public SecurityMetrics Metrics { get; }

    public RuleKeeper Rules { get; }

    public AuditLog Audit { get; }

    public ClientLimits Limits { get; }

    public Authenticator Authenticator { get; }

    public ConsolePasses Passes { get; }

    /// <summary>Whether clients log in, and ACLs apply. Otherwise every client may do everything. <see cref="StartAsync"/> decides it.</summary>
    public bool HasLogins { get; private set; }

    /// <summary>Whether the server serves clients that have not logged in.</summary>
    public bool AdmitsAnonymous => !HasLogins || Options.AllowAnonymous;

    /// <summary>Whether any user is free of the ACLs.</summary>
    public bool HasSuperUser => ListSuperUsers(Rules.Current).Any();

    /// <summary>Names the users that are free of the ACLs.</summary>
    public IEnumerable<string> ListSuperUsers(AccessRules rules) => _superUsers.Union(rules.Users.Values.Where(u => u.IsSuper).Select(u => u.Name));

    /// <summary>Reads the rules, and follows their changes from now on.</summary>
    /// <param name="isInFleet">Whether the server needs the cluster's secret for other servers.</param>
    /// <param name="loops">Runs the loops.</param>
    /// <param name="ct">Cancels the start.</param>
    public async Task StartAsync(bool isInFleet, BackgroundLoops loops, CancellationToken ct)
    {
        // A forgotten option must not open a cluster that was protected.
        AccessRules stored = await Rules.ReadAsync(ct);
        HasLogins = Options.Logins ?? (Options.NeedsLogins || stored.Secret is { HasLogins: true });
        if (HasLogins || isInFleet)
        {
            await Rules.ChangeAsync(KeepSecret, ct);
        }
        _following = Task.WhenAll(
            loops.PollAsync(BackgroundLoop.AccessRules, RuleKeeper.PollInterval, Rules.ReadAsync, mustRead: () => false, _stop.Token),
            Authenticator.Keys is not { } keys ? Task.CompletedTask : loops.RepeatAsync(
                BackgroundLoop.TokenKeys, () => SigningKeys.RefreshInterval, stop => keys.RefreshAsync().WaitAsync(stop), _stop.Token));
    }

    /// <summary>Whether ACLs do not bind a login. A token or a certificate that names <c>admin</c> is not the first administrator.</summary>
    public bool IsSuper(Login login, AccessRules rules) => _superUsers.Contains(login.User) || _superUsers.Contains(login.Alias ?? login.User)
        || login.IsServer
        || (login.Method == LoginMethod.Password && rules.Users.GetValueOrDefault(login.User) is { IsSuper: true });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        await Audit.DisposeAsync();
        Authenticator.Dispose();
        Rules.Dispose();
        _stop.Dispose();
    }

    private void KeepSecret(AccessRules rules, RuleChanges changes)
    {
        if (rules.Secret is null || (HasLogins && !rules.Secret.HasLogins))
        {
            changes.Put((rules.Secret ?? ClusterSecret.Create()) with { HasLogins = HasLogins });
        }
    }
}
