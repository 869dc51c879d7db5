using System.Collections.Immutable;
using StreamHouse.Records;

namespace StreamHouse.Registry.Catalogs;

/// <summary>The whole registry at one revision. Immutable. A changed catalog shares almost all of its memory with the former one.</summary>
internal sealed partial record Catalog
{
    // One sorted set for all subjects takes less memory than a collection for each.
    private static readonly Comparer<SubjectVersion> BySubject = Comparer<SubjectVersion>.Create(
        static (a, b) => string.CompareOrdinal(a.Subject, b.Subject) is not 0 and var order ? order : a.Number.CompareTo(b.Number));

    private static readonly Comparer<SubjectVersion> ById = Comparer<SubjectVersion>.Create(
        static (a, b) => a.Id != b.Id ? a.Id.CompareTo(b.Id) : BySubject.Compare(a, b));

    private static readonly Comparer<SubjectVersion> BySubjectAndId = Comparer<SubjectVersion>.Create(
        static (a, b) => BySubject.Compare(a, b) is not 0 and var order ? order : a.Id.CompareTo(b.Id));

    public static Catalog Empty { get; } = new();

    public long Revision { get; private init; }

    /// <summary>The counter of ids: the next one follows it. See <see cref="SchemaIds"/>.</summary>
    public long LastId { get; private init; }

    /// <summary>Roughly the memory that the catalog takes.</summary>
    public long Bytes { get; private init; }

    /// <summary>All versions, by subject and number.</summary>
    public ImmutableSortedSet<SubjectVersion> Versions { get; private init; } = ImmutableSortedSet.Create<SubjectVersion>(BySubject);

    private ImmutableSortedSet<SubjectVersion> Uses { get; init; } = ImmutableSortedSet.Create<SubjectVersion>(ById);

    // Each item is a version that is referred to, with the id of the schema that refers to it.
    private ImmutableSortedSet<SubjectVersion> Referrers { get; init; } = ImmutableSortedSet.Create<SubjectVersion>(BySubjectAndId);

    private ImmutableSortedDictionary<int, StoredSchema> Schemas { get; init; } = ImmutableSortedDictionary<int, StoredSchema>.Empty;

    // These two have only a part of each hash, which saves memory.
    private ImmutableSortedSet<(int Key, int Id)> Guids { get; init; } = [];

    private ImmutableSortedSet<(int Key, int Id)> Fingerprints { get; init; } = [];

    private ImmutableDictionary<string, SubjectSettings> Settings { get; init; } = [];

    // The guids of the schemas that a linked cluster has deleted permanently.
    private ImmutableDictionary<int, Guid> Removed { get; init; } = [];

    /// <summary>The highest id that was given out here, or that a schema has.</summary>
    public long MaxId => Math.Max(LastId, Uses.Max.Id);

    public bool WasRemoved(int id, Guid guid) => Removed.TryGetValue(id, out Guid removed) && removed == guid;

    public bool HasIdBetween(int first, int last) => UsesFrom(first).Take(1).Any(use => use.Id <= last);

    /// <summary>Returns all versions in the order of their ids, beginning at one.</summary>
    public IEnumerable<SubjectVersion> UsesFrom(int id) => Uses.From(new("", 0, id));

    public StoredSchema? Find(int id) => Schemas.GetValueOrDefault(id);

    /// <summary>Returns the schemas that a key names. An import can give one guid several ids.</summary>
    public IEnumerable<StoredSchema> FindAll(SchemaKey key) =>
        key.Id == 0 ? WithHash(Guids, key.Guid).Where(found => found.Guid == key.Guid)
        : Find(key.Id) is { } schema ? [schema] : [];

    public IEnumerable<StoredSchema> FindEqual(Guid fingerprint) =>
        WithHash(Fingerprints, fingerprint).Where(found => found.Fingerprint == fingerprint);

    public StoredSchema SchemaOf(SubjectVersion version) => Schemas[version.Id];

    /// <summary>Returns a version by its number, even if it is soft-deleted.</summary>
    public SubjectVersion? Find(string subject, int number) => Versions.TryGetValue(new(subject, number, 0), out SubjectVersion found) ? found : null;

    /// <summary>Returns the versions of a subject, the newest first.</summary>
    public IEnumerable<SubjectVersion> VersionsOf(string subject, bool withDeleted) =>
        Versions.DownFrom(new(subject, int.MaxValue, 0)).TakeWhile(v => v.Subject == subject).Where(v => withDeleted || !v.IsDeleted);

    /// <summary>Returns the versions that have a schema, including soft-deleted ones.</summary>
    public IEnumerable<SubjectVersion> UsesOf(int id) => UsesFrom(id).TakeWhile(v => v.Id == id);

    /// <summary>Returns the versions of one subject that have a schema, including soft-deleted ones.</summary>
    public IEnumerable<SubjectVersion> UsesOf(int id, string subject) =>
        Uses.From(new(subject, 0, id)).TakeWhile(v => v.Id == id && v.Subject == subject);

    /// <summary>Whether a subject has a schema in a version that is not deleted. It does not allocate.</summary>
    public bool IsRegistered(int id, string subject)
    {
        for (int at = ~Uses.IndexOf(new(subject, 0, id)); at < Uses.Count && Uses[at] is var use && use.Id == id && use.Subject == subject; at++)
        {
            if (!use.IsDeleted)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Returns the ids of the schemas that refer to a version.</summary>
    public IEnumerable<int> ReferrersOf(SubjectVersion version) =>
        Referrers.From(version with { Id = 0 }).TakeWhile(v => BySubject.Compare(v, version) == 0).Select(v => v.Id);

    public SubjectSettings OwnSettingsOf(string subject) => Settings.GetValueOrDefault(subject, SubjectSettings.None);

    public CompatibilityLevel LevelOf(string subject) =>
        OwnSettingsOf(subject).Level ?? OwnSettingsOf(SubjectNames.Global).Level ?? CompatibilityLevel.Backward;

    public bool Normalizes(string subject) => OwnSettingsOf(subject).Normalize ?? OwnSettingsOf(SubjectNames.Global).Normalize ?? false;

    public RegistryMode ModeOf(string subject) => OwnSettingsOf(SubjectNames.Global).Mode is var global && global == RegistryMode.ReadOnlyOverride
        ? RegistryMode.ReadOnlyOverride : OwnSettingsOf(subject).Mode ?? global ?? RegistryMode.ReadWrite;

    private static int KeyOf(Guid hash) => hash.GetHashCode();

    private IEnumerable<StoredSchema> WithHash(ImmutableSortedSet<(int Key, int Id)> index, Guid hash) =>
        index.From((Key: KeyOf(hash), Id: 0)).TakeWhile(item => item.Key == KeyOf(hash)).Select(item => Schemas[item.Id]);
}
