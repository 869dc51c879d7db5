using System.Text.RegularExpressions;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Copying;

namespace StreamHouse.Registry.Following;

/// <summary>The settings of a link that concern schemas.</summary>
/// <param name="Rest">The source's registry, if it is not a part of the source.</param>
/// <param name="Subjects">Chooses the subjects that follow. Null for all.</param>
internal sealed record LinkedRegistry(string Name, SettingsReader ReadSettings, RestAddress? Rest, Regex? Subjects);

/// <summary>Copies the schemas of one link. Callers share their passes. Thread-safe.</summary>
internal sealed class SchemaLinkFollower : IDisposable
{
    private const int ProbedTopicsMax = 3;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly LinkedRegistry _link;
    private readonly CatalogKeeper _keeper;
    private readonly SchemaParser _parser;
    private readonly TimeProvider _clock;
    private readonly LinkOrigin _own;
    private readonly RestOrigin? _rest;
    private (OriginListing Listing, long Revision, bool FollowsDeletions)? _copied;
    private volatile IReadOnlyList<MissingVersion> _missing = [];
    private volatile string? _failure;
    private volatile bool _isAnswered, _isUsed, _followsDeletions;
    private long _begun, _ended;

    public SchemaLinkFollower(LinkedRegistry link, CatalogKeeper keeper, SchemaParser parser, long bytesMax, TimeProvider clock)
    {
        (_link, _keeper, _parser, _clock, _own) = (link, keeper, parser, clock, new LinkOrigin(link.ReadSettings));
        _rest = link.Rest is null ? null : new RestOrigin(link.Rest, IsChosen, bytesMax);
    }

    public string Name => _link.Name;

    public IReadOnlyList<MissingVersion> Missing => _missing;

    /// <summary>Why the last pass has failed, or null.</summary>
    public string? Failure => _failure;

    /// <summary>Whether topics follow the link, and its source is known to have a registry.</summary>
    public bool IsActive => _isUsed && (_rest is not null || _isAnswered);

    /// <summary>Runs a pass if a topic follows the link.</summary>
    public async Task FollowAsync(MirrorsInfo overview, AuditLog audit, CancellationToken ct)
    {
        List<(string Topic, MirroringState State)> topics =
        [
            .. overview.Mirrors.Where(m => IsOwn(m.Link)).Select(static m => (m.Source, m.State))
                .Concat(overview.Regions.Where(r => IsOwn(r.Link)).Select(static r => (r.Topic, r.State)))
                .Where(static t => t.Item2 != MirroringState.Paused).OrderBy(static t => t.Item2),
        ];

        // After a forced promotion, the records may still lack schemas. But the former source no longer decides on deletions.
        (_isUsed, _followsDeletions) = (topics.Count > 0, topics.Exists(static t => t.State != MirroringState.Promoted));
        if (!_isUsed)
        {
            (_missing, _failure, _copied) = ([], null, null);
            return;
        }
        await KeepApartAsync(counter: 0, ct);
        foreach ((string topic, _) in topics.Take(ProbedTopicsMax).TakeWhile(_ => !IsActive))
        {
            try
            {
                await ProbeAsync(topic, ct);
                break;
            }
            catch (IOException)
            {
                // The topic's partitions report it.
            }
        }
        await (IsActive ? PassAsync(audit, ct) : Task.CompletedTask);
    }

    /// <summary>Says why the last pass has left out schemas that a topic may use. The partitions report a source that is away.</summary>
    public string? FindProblem(string topic) => _rest is not null && _failure is { } failure ? failure : DescribeMissing(topic);

    /// <summary>See <see cref="Contracts.Schemas.ILinkedSchemas.CatchUpAsync"/>.</summary>
    public async Task<string?> CatchUpAsync(string topic, Func<Catalog, Task<string?>> findUnknown, AuditLog audit, CancellationToken ct)
    {
        try
        {
            await KeepApartAsync(counter: 0, ct);
            if (_rest is null && !await ProbeAsync(topic, ct))
            {
                return _link.Subjects is null && await findUnknown(_keeper.Current) is { } unknown
                    ? $"Schemas are missing: the records name the {unknown}. Run 'streamctl schema import', or set Links:{Name}:Registry. "
                        + $"If the schemas stay elsewhere, set Links:{Name}:Subjects to none, or use --force."
                    : null;
            }
            await PassAsync(audit, ct);
            return _failure ?? DescribeMissing(topic)
                ?? (_rest is null && _link.Subjects is null && await _own.CountHiddenAsync(topic, ct) is > 0 and var hidden
                    ? $"Schemas may be missing: the link's user may not read {hidden} of the source's subjects. "
                        + $"Allow that, or choose subjects with Links:{Name}:Subjects."
                    : null);
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            return $"Schemas do not follow. {e.Message}";
        }
    }

    /// <summary>Completes after a pass that has begun after the call.</summary>
    public async Task PassAsync(AuditLog audit, CancellationToken ct)
    {
        long before = Interlocked.Read(ref _begun);
        await _turn.WaitAsync(ct);
        try
        {
            if (_ended <= before)
            {
                long number = Interlocked.Increment(ref _begun);
                _failure = await CopyAsync(audit, ct);
                _ended = number;
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private bool IsOwn(string link) => link.Equals(Name, StringComparison.OrdinalIgnoreCase);

    private bool IsChosen(string subject) => _link.Subjects?.IsMatch(subject) != false;

    private string? DescribeMissing(string topic) =>
        _missing.Where(m => SubjectNames.MayServe(m.Version.Subject, topic)).ToList() is [var first, ..] all
            ? $"Schemas are missing: {all.Count} of the source's versions, such as {first.Version.Number} of "
                + $"'{AuditEvent.Shorten(first.Version.Subject, 100)}'. {first.Reason} Links:{Name}:Subjects can leave subjects out."
            : null;

    private async Task<bool> ProbeAsync(string topic, CancellationToken ct) =>
        _isAnswered = _isAnswered || (await _link.ReadSettings(topic, ct))?.ContainsKey(ISchemaAnswers.Fact) == true;

    // Two clusters have close counters by chance, or because one began as a copy of the other.
    private Task<bool> KeepApartAsync(long counter, CancellationToken ct) => _keeper.ChangeAsync(
        (catalog, changes) =>
        {
            bool moves = catalog.LastId < SchemaIds.LinkedMin || SchemaIds.AreClose(catalog.LastId, counter);
            if (moves)
            {
                changes.MoveCounter(catalog);
            }
            return moves;
        },
        ct, asksStore: false);

    private async Task<string?> CopyAsync(AuditLog audit, CancellationToken ct)
    {
        try
        {
            ISchemaOrigin origin = (ISchemaOrigin?)_rest ?? _own;
            OriginListing listing = await origin.ListAsync(ct);
            long revision = (_keeper.IsComplete ? _keeper.Current : await _keeper.ReadAsync().WaitAsync(ct)).Revision;
            (OriginListing, long, bool) state = (listing, revision, _followsDeletions);
            if (_copied != state)
            {
                await KeepApartAsync(listing.Counter, ct);
                _missing = await new CopyPass(_keeper, _parser, origin, listing, state.Item3, _clock, RecordAsync).RunAsync(IsChosen, ct);
                _copied = state;
            }
            return null;
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            return $"Schemas do not follow. {e.Message}";
        }

        async Task RecordAsync(SubjectVersion version) => await audit.RecordAsync(
        [
            new AuditEvent(version.IsDeleted ? AuditAction.DeleteSchema : AuditAction.ImportSchema, "", Origin: null, version.Subject)
            {
                Details = $"version {version.Number}, id {version.Id}, following the link {Name}",
            },
        ]);
    }
}
