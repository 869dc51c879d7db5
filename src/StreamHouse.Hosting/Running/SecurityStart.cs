using System.Net;
using System.Security.Cryptography;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Hosting.Stores;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Running;

/// <summary>The steps of a start that concern logins and the audit log.</summary>
internal sealed class SecurityStart(AccessControl access, ServerSettings settings, ILogger log)
{
    private const string AdminName = "admin";
    private const string PasswordCharacters = "abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";

    // A reset waits for the end of the start, so that a refused start changes no password.
    private bool CreatesKnownAdmin => access.Options is { CreatesAdmin: true, ResetAdmin: false, AdminPassword.Length: > 0 };

    /// <summary>Chooses the audit file. A server in memory has none, because the standard output belongs to the runner of its tests.</summary>
    public static string? AuditPathOf(AuditOptions options, DataFolder? folder, bool isInFleet) =>
        options.Path.Length > 0 ? options.Path : isInFleet ? AuditFile.StandardOutput : folder?.PathOf("audit.jsonl");

    /// <summary>Refuses a start that would let anyone on the network do everything, unless the operator has asked for that.</summary>
    /// <exception cref="StartupException">A listener is unprotected.</exception>
    public void CheckProtection(IEnumerable<PlannedPort> listeners)
    {
        string[] open = [.. listeners.Where(l => l.Protocol != BoundListener.Peers)
            .Where(l => !IPAddress.IsLoopback(l.Address.Address) && l.Tls is not { RequiresCertificate: true })
            .Select(l => $"{l.Kind} at {l.Address}")];
        if (open.Length > 0 && !access.HasLogins && !access.Options.AllowAnonymous)
        {
            throw new StartupException(
                ExitCode.InvalidConfiguration,
                $"Other machines could reach {string.Join(", ", open)}, and do everything there without a login. "
                + "To require logins, set Security:AdminPassword, or start with --create-admin (docs/operate/security.md). "
                + "To let everybody in, set Security:AllowAnonymous=true.");
        }
    }

    /// <summary>Makes the listeners record a refused certificate as a failed login.</summary>
    public void RecordRefusedCertificates(IEnumerable<PlannedPort> listeners)
    {
        foreach (PlannedPort port in listeners)
        {
            port.Tls?.OnRefused = (address, reason) =>
                access.Authenticator.RecordRefusal(new Origin(port.FrontEnd, address.Unmapped()), LoginMethod.Certificate, "", reason);
        }
    }

    /// <summary>Reads the keys for tokens. An issuer that does not respond does not stop the start, but a wrong file does.</summary>
    /// <exception cref="StartupException">The file cannot be used.</exception>
    public async Task ReadTokenKeysAsync()
    {
        if (access.Authenticator.Keys is { } keys && await keys.RefreshAsync() is { } problem && keys.IsFile)
        {
            throw new StartupException(ExitCode.InvalidConfiguration, $"The keys for tokens cannot be used: {problem} (Security:TokenKeys)");
        }
    }

    /// <summary>Starts the audit log if the settings ask for one.</summary>
    /// <exception cref="StartupException">The file cannot be written.</exception>
    public void StartAudit(DataFolder? folder, AuditTopic topic, BackgroundLoops loops)
    {
        AuditOptions options = settings.Get<AuditOptions>();
        if (!(options.Enabled ?? (access.HasLogins || options.Path.Length > 0)))
        {
            return;
        }
        List<IAuditTarget> targets = [];
        if (AuditPathOf(options, folder, settings.Get<ServerOptions>().IsDistributed && folder is null) is { } path)
        {
            targets.Add(Checked(new AuditFile(path, options.FileBytesMax)));
        }
        if (options.ToTopic)
        {
            targets.Add(topic);
        }
        string agent = settings.Get<ClusterMembership>().AgentId;
        access.Audit.Start(agent.Length > 0 ? agent : Environment.MachineName, targets, loops);
    }

    /// <summary>Creates the first administrator if the settings have its password. Its clients may come as soon as a port is open.</summary>
    /// <exception cref="StartupException">The metadata does not respond.</exception>
    public Task CreateKnownAdminAsync(TextWriter output, CancellationToken ct) =>
        CreatesKnownAdmin ? CreateAdminAsync(output, ct) : Task.CompletedTask;

    /// <summary>Makes up or resets the password of the administrator on request, and logs who can get in.</summary>
    /// <param name="output">Receives a new password. It must never reach the log.</param>
    /// <param name="ct">Cancels the start.</param>
    /// <exception cref="StartupException">The metadata does not respond.</exception>
    public async Task FinishAsync(TextWriter output, CancellationToken ct)
    {
        if ((access.Options.CreateAdmin || access.Options.ResetAdmin) && !CreatesKnownAdmin)
        {
            await CreateAdminAsync(output, ct);
        }
        Action? describe = !access.HasLogins ? (access.Rules.Current.Secret is { HasLogins: true } ? log.LoginsAreOff : null)
            : access.AdmitsAnonymous ? log.LoginsAreOptional
            : log.LoginsAreOn;
        describe?.Invoke();
        if (access.HasLogins && !access.HasSuperUser)
        {
            log.NoSuperUser();
        }
    }

    /// <summary>Records the restore or rebuild that has made the metadata. No server ran at that time.</summary>
    public async Task RecordRestoreAsync(IRecovery? recovery)
    {
        try
        {
            if (access.Audit.IsEnabled && recovery is not null && await recovery.TakeRestoreNoteAsync(CancellationToken.None) is { } note)
            {
                AuditAction action = note.IsRebuild ? AuditAction.RebuildCluster : AuditAction.RestoreCluster;
                await access.Audit.RecordAsync(new AuditEvent(action, "", Origin: null, Acl.ClusterName) { Details = note.Details });
            }
        }
        catch (BrokerException)
        {
            // The next start of any server tries again.
        }
    }

    private AuditFile Checked(AuditFile file)
    {
        try
        {
            file.Check();
        }
        catch (Exception e) when (e is UnauthorizedAccessException or DirectoryNotFoundException or NotSupportedException)
        {
            throw new StartupException(ExitCode.InvalidConfiguration, $"The audit file cannot be written: {e.Message} (Audit:Path)", e);
        }
        catch (IOException e)
        {
            // A full disk must not keep the server from serving reads.
            log.AuditFailed(file.Name, e.Message);
        }
        return file;
    }

    private async Task CreateAdminAsync(TextWriter output, CancellationToken ct)
    {
        AuditAction action = access.Rules.Current.Users.ContainsKey(AdminName) ? AuditAction.ChangePassword : AuditAction.AddUser;
        string given = access.Options.AdminPassword;
        string password = given.Length > 0 ? given : RandomNumberGenerator.GetString(PasswordCharacters, 24);
        try
        {
            if (!await StoreAdminAsync(User.WithPassword(AdminName, password) with { IsSuper = true }, ct))
            {
                log.AdminExists();
                return;
            }
        }
        catch (BrokerException e)
        {
            throw new StartupException(ExitCode.DataFolderUnusable, $"The user {AdminName} cannot be stored: {e.Message} Use --reset-admin.", e);
        }
        string news = given.Length > 0
            ? $"The user {AdminName} has the password of Security:AdminPassword."
            : $"The user {AdminName} has this password. It is not shown again: {password}";

        // The password is stored, so a stop must not keep it from being shown.
        await output.WriteLineAsync(news, CancellationToken.None);
        await access.Audit.RecordAsync(new AuditEvent(action, "", Origin: null, AdminName) { Details = "super user" });
    }

    // Of several servers that start together, one succeeds. An ordinary user of this name is replaced: anyone may have added it before logins were
    // on.
    private async Task<bool> StoreAdminAsync(User admin, CancellationToken ct)
    {
        bool isStored = false;
        await access.Rules.ChangeAsync(
            (rules, changes) =>
            {
                isStored = access.Options.ResetAdmin || rules.Users.GetValueOrDefault(AdminName) is not { IsSuper: true };
                if (isStored)
                {
                    changes.Put(admin);
                }
            },
            ct);
        return isStored;
    }
}
