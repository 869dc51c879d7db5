using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Security.Copying;

/// <summary>
/// Copies the ACLs of mirrors from their sources. A copied ACL names the mirrors that need it, and ends when the last of them no longer does. A
/// mirror that has stopped following keeps its claim. Every server of a cluster may run this at once.
/// </summary>
internal sealed class AclFollower(IMirrors mirrors, AccessControl access, ILogger log)
{
    // Every server reads all documents after each change.
    private const long CharsMax = 8 << 20;

    /// <summary>Follows one link until it is cancelled. Each link has its own loop, so one that hangs delays no other.</summary>
    public Task RunAsync(string link, TimeSpan interval, BackgroundLoops loops, CancellationToken ct)
    {
        string? logged = null;
        return loops.RepeatAsync(BackgroundLoop.Links, () => interval, PassAsync, ct);

        async Task PassAsync(CancellationToken stop)
        {
            string? problem = await FollowAsync(link, stop).WaitAsync(stop);
            if (problem is not null && problem != logged)
            {
                log.AclsNotCopied(link, problem);
            }
            logged = problem;
        }
    }

    /// <summary>Reads the source once, and stores the differences.</summary>
    /// <returns>Why nothing was changed, or null.</returns>
    public async Task<string?> FollowAsync(string link, CancellationToken ct)
    {
        try
        {
            MirrorInfo[] following = await ListAsync(link, ct);
            if (following.Length == 0 || !access.HasLogins)
            {
                return following.Length == 0 ? null : "This server has no logins.";
            }
            AccessRules before = await access.Rules.ReadAsync(ct);
            if (await mirrors.ReadSourceAclsAsync(link, ct) is not { } source)
            {
                return "The source does not use ACLs.";
            }
            if (ListClaims(following, new AclTranslation(source)) is not { } claims)
            {
                return $"The mirrors would need more than {AclTranslation.AclsMax} ACLs, or more than {CharsMax >> 20} MiB of them.";
            }
            HashSet<string> topics = [.. following.Select(static m => m.Topic)];
            List<Change> planned = Plan(before, topics, claims);

            // After a promotion, the operator may at once remove the ACLs of the source.
            if (planned.Count > 0 && topics.IsSubsetOf((await ListAsync(link, ct)).Select(static m => m.Topic)))
            {
                await StoreAsync(link, planned, rules => Plan(rules, topics, claims), ct);
            }
            return null;
        }
        catch (BrokerException e)
        {
            return e.Message;
        }
    }

    /// <returns>The mirrors that need each ACL. Null if those are too many.</returns>
    private static Dictionary<Acl, HashSet<string>>? ListClaims(MirrorInfo[] following, AclTranslation source)
    {
        Dictionary<Acl, HashSet<string>> claims = [];
        long count = 0, chars = 0;
        foreach ((string topic, Acl acl) in following.SelectMany(mirror => source.Of(mirror).Select(acl => (mirror.Topic, acl))))
        {
            chars += topic.Length + (claims.TryAdd(acl, []) ? acl.Name.Length + acl.Principal.Length + acl.Host.Length : 0);
            claims[acl].Add(topic);
            if (++count > AclTranslation.AclsMax || chars > CharsMax)
            {
                return null;
            }
        }
        return claims;
    }

    private static List<Change> Plan(AccessRules rules, HashSet<string> following, Dictionary<Acl, HashSet<string>> claims)
    {
        HashSet<Acl> existing = [.. rules.Acls.All];
        List<Change> changes = [];
        foreach (Acl acl in rules.CopiedAcls.Keys.Union(claims.Keys.Where(acl => !existing.Contains(acl))))
        {
            IReadOnlyList<string> old = rules.CopiedAcls.GetValueOrDefault(acl, []);
            string[] next = [.. old.Where(t => !following.Contains(t)).Concat(claims.GetValueOrDefault(acl, [])).Order(StringComparer.Ordinal)];
            if (!next.SequenceEqual(old))
            {
                changes.Add(new Change(acl, next, IsNew: old.Count == 0));
            }
        }
        return changes;
    }

    private async Task<MirrorInfo[]> ListAsync(string link, CancellationToken ct) =>
    [
        .. (await mirrors.DescribeAsync(null, ct)).Mirrors.Where(m => m.Link.Equals(link, StringComparison.OrdinalIgnoreCase)
            && m is { CopiesAcls: true, State: not (MirroringState.Paused or MirroringState.Promoting or MirroringState.Promoted) }
            && !m.Partitions.Any(static p => p.State is MirroringState.Paused or MirroringState.Promoting or MirroringState.Promoted)),
    ];

    // If the plan has changed meanwhile, another server may have read the source later. An older answer must not bring a removed ACL back.
    private async Task StoreAsync(string link, List<Change> planned, Func<AccessRules, List<Change>> plan, CancellationToken ct)
    {
        List<Change> made = [];
        try
        {
            await access.Rules.ChangeAsync(
                (rules, changes) =>
                {
                    made = plan(rules) is var now && Keys(now).SetEquals(Keys(planned)) ? now : [];
                    made.ForEach(change => changes.PutCopied(change.Acl, change.Mirrors));
                },
                ct);
        }
        catch (BrokerException e)
        {
            await access.Audit.RecordAsync(Events().Select(change => change.After(e.Code)));
            throw;
        }
        await access.Audit.RecordAsync(Events());

        static HashSet<(Acl, bool, bool)> Keys(List<Change> changes) => [.. changes.Select(static c => (c.Acl, c.IsNew, c.Mirrors.Length == 0))];

        IEnumerable<AuditEvent> Events() => made.Where(static c => c.IsNew || c.Mirrors.Length == 0).Select(
            c => new AuditEvent(c.IsNew ? AuditAction.AddAcl : AuditAction.RemoveAcl, "", Origin: null, c.Acl.Name)
            {
                Details = $"{c.Acl}, following the link {link}",
            });
    }

    /// <summary>The new claims on an ACL. Without any, it is removed.</summary>
    private sealed record Change(Acl Acl, string[] Mirrors, bool IsNew);
}
