using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Following;

/// <summary>This process's copy of the <see cref="LinkRows"/>, and the changes of single rows. The copy never goes back. Thread-safe.</summary>
internal sealed class LinkBook
{
    private readonly IMirrorStore _store;
    private readonly FailureLatch _latch;
    private readonly SharedCalls<bool, bool> _reads;
    private volatile Copy _copy = new(LinkRows.None);

    public LinkBook(IMirrorStore store, FailureLatch latch)
    {
        (_store, _latch) = (store, latch);
        _reads = new SharedCalls<bool, bool>(async requests =>
        {
            _copy = new Copy(await store.ReadLinksAsync(CancellationToken.None));
            return requests;
        });
    }

    /// <summary>This process has changed a row. Handlers must be short.</summary>
    public event Action? Changed;

    public LinkRows Rows => _copy.Rows;

    /// <summary>False until the first read. A process without links reads only on demand.</summary>
    public bool IsRead => !ReferenceEquals(Rows, LinkRows.None);

    public StoredMirror? FindMirror(TopicId topic) => _copy.Mirrors.GetValueOrDefault(topic);

    public StoredRegion? FindRegion(TopicId topic) => _copy.Regions.GetValueOrDefault(topic);

    /// <summary>Reads all changes that were made before the call.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        Task read = _reads.AddAsync(true);
        await read.EndsAsync(ct);
        ct.ThrowIfCancellationRequested();
        await read;
    }

    /// <summary>Reads a change that this process has just made, and lets it take effect.</summary>
    public async Task NoteChangeAsync(CancellationToken ct)
    {
        await ReadAsync(ct);
        Changed?.Invoke();
    }

    /// <summary>Changes a mirror. <paramref name="change"/> runs again if another process was faster.</summary>
    /// <param name="offsets">Group offsets that are stored with the change.</param>
    public async Task ChangeMirrorAsync(
        TopicId topic, Func<StoredMirror, StoredMirror> change, CancellationToken ct, IReadOnlyList<CopiedOffset>? offsets = null)
    {
        while (FindMirror(topic) is { } present)
        {
            StoredMirror changed = change(present);
            if (changed == present)
            {
                return;
            }
            Invariant.Check(
                changed.Topic == topic && changed.Version == present.Version, "A change of a mirror names the row that it has read.", _latch);
            Invariant.Check(present.Phase != MirrorPhase.Promoted || changed.Phase == MirrorPhase.Promoted, "A promotion is never undone.", _latch);
            Invariant.Check(
                (changed.Source, changed.SourceTopic, changed.Generation) == (present.Source, present.SourceTopic, present.Generation),
                "Only a reset or a failback gives a mirror another source.", _latch);
            bool isStored = await _store.TryChangeMirrorAsync(changed, offsets ?? [], ct);
            await NoteChangeAsync(ct);
            if (isStored)
            {
                return;
            }
        }
    }

    /// <summary>Changes a mirror only in the phase and attempt of <paramref name="began"/>. Returns whether it is in them afterwards.</summary>
    public async Task<bool> ChangeAttemptAsync(
        StoredMirror began, Func<StoredMirror, StoredMirror> change, CancellationToken ct, IReadOnlyList<CopiedOffset>? offsets = null)
    {
        await ChangeMirrorAsync(began.Topic, row => IsSameAttempt(row, began) ? change(row) : row, ct, offsets);
        return FindMirror(began.Topic) is { } present && IsSameAttempt(present, began);
    }

    public static bool IsSameAttempt(StoredMirror row, StoredMirror began) =>
        (row.Topic, row.Generation, row.Phase, row.Attempt) == (began.Topic, began.Generation, began.Phase, began.Attempt);

    /// <summary>Changes an active-active topic, whose row may be missing. Returns the newest row.</summary>
    public async Task<StoredRegion> ChangeRegionAsync(TopicId topic, Func<StoredRegion, StoredRegion> change, CancellationToken ct)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            StoredRegion present =
                FindRegion(topic) ?? (isFirst ? StoredRegion.First(topic, default) : throw new IOException("The topic is deleted."));
            StoredRegion changed = change(present);
            if (changed == present)
            {
                return present;
            }
            bool isStored = await _store.TryChangeRegionAsync(changed, ct);
            await NoteChangeAsync(ct);
            if (isStored)
            {
                return FindRegion(topic) ?? changed;
            }
        }
    }

    private sealed record Copy(LinkRows Rows)
    {
        public Dictionary<TopicId, StoredMirror> Mirrors { get; } = Rows.Mirrors.ToDictionary(m => m.Topic);

        public Dictionary<TopicId, StoredRegion> Regions { get; } = Rows.Regions.ToDictionary(r => r.Topic);
    }
}
