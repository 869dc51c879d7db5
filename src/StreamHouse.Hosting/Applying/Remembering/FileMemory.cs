using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Hosting.Applying.Remembering;

/// <summary>Reads and stores what the files of one name have declared. It serves one plan.</summary>
/// <param name="access">Keeps the documents.</param>
/// <param name="blank">The document of a file that was never applied. One without a name is never stored.</param>
/// <param name="version">The hash of the file's text.</param>
internal sealed class FileMemory(AccessControl access, AppliedFile blank, string version)
{
    // Every server reads all documents after each change of a rule.
    private const int FilesMax = 1000;
    private const int ClaimsMax = 400_000;
    private const int DroppedMax = 20_000;

    private readonly HashSet<string> _pruned = [];
    private readonly HashSet<string> _own = [];
    private readonly Dictionary<string, string> _ofOthers = [];
    private HashSet<string>? _declared;

    public string Name => blank.Name;

    public string AgentGroup => blank.AgentGroup;

    public bool IsOfStart => blank.IsOfStart;

    /// <summary>Whether no file of this name has declared anything.</summary>
    public bool IsBlank => _own.Count == 0;

    /// <summary>Whether a server has started with a newer version of the file.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Takes the state on which the plan is based.</summary>
    public void Read(AccessRules rules)
    {
        AppliedFile stored = Find(rules);
        IsOutdated = IsReplaced(stored);
        _declared = [.. stored.Declared];
        foreach (AppliedFile file in rules.Files)
        {
            // A start takes back only what a start has declared. A client may have sent a newer version.
            if (HasOwnName(file) && (file.IsOfStart || !IsOfStart))
            {
                _own.UnionWith(file.Declared.Concat(file.Dropped));
            }
            else if (!HasOwnName(file) && !IsCopy(file))
            {
                foreach (string claim in file.Declared)
                {
                    _ofOthers[claim] = file.Name;
                }
            }
        }

        // Somebody has sent the start file with streamctl, under another name.
        bool IsCopy(AppliedFile file) => IsOfStart && !file.IsOfStart && file.Versions.Any(stored.Versions.Contains);
    }

    /// <summary>Whether any version of the file has declared something that is not pruned yet.</summary>
    public bool Owns(string claim) => _own.Contains(claim);

    /// <summary>Whether the version before this plan has declared something.</summary>
    public bool Declares(string claim) => _declared?.Contains(claim) == true;

    /// <summary>Returns the name of another file that still declares something, or null.</summary>
    public string? FindOtherFile(string claim) => _ofOthers.GetValueOrDefault(claim);

    /// <summary>Notes that things are pruned. They leave the memory with the next write.</summary>
    public void Forget(IEnumerable<string> claims) => _pruned.UnionWith(claims);

    /// <summary>Stores which version a server starts with. Call it before the plan.</summary>
    public Task NoteStartAsync(int nodeId, IReadOnlySet<int> running, CancellationToken ct)
    {
        FileStart start = new(nodeId, version);
        return ChangeAsync(
            (rules, changes, stored) =>
                StartHistory.Succeed(StartHistory.Note(TakeOverRenamed(rules, changes, stored, nodeId), start), start, running),
            ct);
    }

    /// <summary>Stores claims before their change, so that a crash after the change cannot make the file forget them.</summary>
    public Task ReserveAsync(IEnumerable<string> claims, CancellationToken ct) =>
        ChangeAsync((_, _, stored) => With(stored, stored.Declared, claims), ct);

    /// <summary>Stores what the file declares now. Former claims count as dropped until they are pruned. It needs a <see cref="Read"/>.</summary>
    public Task RememberAsync(IReadOnlyList<string> declared, CancellationToken ct) => ChangeAsync(
        (rules, changes, stored) =>
        {
            if (_declared is null || IsReplaced(stored))
            {
                return stored;
            }
            if (!IsOfStart && rules.Find(Rule.IdOf(blank with { IsOfStart = true }))?.File is { } twin && twin.Dropped.Any(_pruned.Contains))
            {
                changes.Put(twin with { Dropped = [.. twin.Dropped.Except(_pruned)] });
            }
            AppliedFile next = With(stored, declared, stored.Declared);
            return next with { Dropped = [.. next.Dropped.Except(_pruned)], Versions = IsOfStart ? next.Versions : [version] };
        },
        ct);

    // Rights come first, because a forgotten one would stay in force.
    private static AppliedFile With(AppliedFile file, IReadOnlyList<string> declared, IEnumerable<string> dropped) => file with
    {
        Declared = declared,
        Dropped = [.. dropped.Concat(file.Dropped).Except(declared).OrderByDescending(Claim.IsOfRight).Take(DroppedMax)],
    };

    private static int CountClaims(AppliedFile file) => file.Declared.Count + file.Dropped.Count;

    private static bool IsSame(AppliedFile one, AppliedFile other) => new Rule { File = one }.Format() == new Rule { File = other }.Format();

    // A forgotten file prunes nothing, and claims its things again when it is applied.
    private static void Evict(AccessRules rules, RuleChanges changes, AppliedFile kept)
    {
        IEnumerable<AppliedFile> others = rules.Files.Where(file => Rule.IdOf(file) != Rule.IdOf(kept))
            .OrderByDescending(file => file.IsOfStart).ThenByDescending(file => file.ChangedAt);
        int files = 1;
        int claims = CountClaims(kept);
        foreach (AppliedFile file in others)
        {
            files++;
            claims += CountClaims(file);
            bool mayEvict = kept.IsOfStart || !file.IsOfStart;
            if (mayEvict && (files > FilesMax || claims > ClaimsMax))
            {
                changes.Remove(file);
            }
        }
    }

    private AppliedFile Find(AccessRules rules) => rules.Find(Rule.IdOf(blank))?.File ?? blank;

    private bool HasOwnName(AppliedFile file) => file.Name == Name && file.AgentGroup == AgentGroup;

    private bool IsReplaced(AppliedFile stored) => IsOfStart && stored.Versions is [var newest, ..] && newest != version;

    // The last server that leaves a start file of another name brings that file's claims along.
    private AppliedFile TakeOverRenamed(AccessRules rules, RuleChanges changes, AppliedFile stored, int nodeId)
    {
        foreach (AppliedFile former in rules.Files.Where(file => !HasOwnName(file) && file.Starts.Any(start => start.NodeId == nodeId)))
        {
            if (former.Starts.Count > 1)
            {
                changes.Put(former with { Starts = [.. former.Starts.Where(start => start.NodeId != nodeId)] });
                continue;
            }
            changes.Remove(former);
            stored = With(stored, stored.Declared, former.Declared.Concat(former.Dropped));
        }
        return stored;
    }

    private Task ChangeAsync(Func<AccessRules, RuleChanges, AppliedFile, AppliedFile> change, CancellationToken ct) => Name.Length == 0
        ? Task.CompletedTask
        : access.Rules.ChangeAsync((rules, changes) => Store(rules, changes, change(rules, changes, Find(rules))), ct);

    private void Store(AccessRules rules, RuleChanges changes, AppliedFile next)
    {
        if (!IsOfStart && CountClaims(next) == 0)
        {
            if (rules.Find(Rule.IdOf(next)) is not null)
            {
                changes.Remove(next);
            }
        }
        else if (!IsSame(next, Find(rules)))
        {
            changes.Put(next with { ChangedAt = access.Clock.GetUtcNow() });
            Evict(rules, changes, next);
        }
    }
}
