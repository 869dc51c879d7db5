using System.Collections.Immutable;

namespace StreamHouse.Registry.Catalogs;

/// <content>Makes a changed catalog.</content>
internal sealed partial record Catalog
{
    /// <summary>Collects changes in any order. It changes its own nodes in place, so loading leaves little garbage. Not thread-safe.</summary>
    internal sealed class Builder(Catalog from)
    {
        private readonly ImmutableSortedSet<SubjectVersion>.Builder _versions = from.Versions.ToBuilder(), _uses = from.Uses.ToBuilder();
        private readonly ImmutableSortedSet<SubjectVersion>.Builder _referrers = from.Referrers.ToBuilder();
        private readonly ImmutableSortedDictionary<int, StoredSchema>.Builder _schemas = from.Schemas.ToBuilder();
        private readonly ImmutableSortedSet<(int, int)>.Builder _guids = from.Guids.ToBuilder(), _fingerprints = from.Fingerprints.ToBuilder();
        private readonly ImmutableDictionary<string, SubjectSettings>.Builder _settings = from.Settings.ToBuilder();
        private readonly ImmutableDictionary<int, Guid>.Builder _removed = from.Removed.ToBuilder();
        private long _bytes = from.Bytes;

        /// <summary>Sets the schema of an id. Null removes it.</summary>
        public void Set(int id, StoredSchema? schema)
        {
            if (_schemas.TryGetValue(id, out StoredSchema? former))
            {
                _schemas.Remove(id);
                _guids.Remove((KeyOf(former.Guid), id));
                _fingerprints.Remove((KeyOf(former.Fingerprint), id));
                _referrers.ExceptWith(LinksOf(former));
                _bytes -= former.Bytes;
            }
            if (schema is not null)
            {
                _schemas.Add(id, schema);
                _guids.Add((KeyOf(schema.Guid), id));
                _fingerprints.Add((KeyOf(schema.Fingerprint), id));
                _referrers.UnionWith(LinksOf(schema));
                _bytes += schema.Bytes;
            }
        }

        /// <summary>Sets a version of a subject. Null removes it.</summary>
        public void Set(string subject, int number, SubjectVersion? version)
        {
            if (_versions.TryGetValue(new(subject, number, 0), out SubjectVersion former))
            {
                _versions.Remove(former);
                _uses.Remove(former);
                _bytes -= former.Bytes;
            }
            if (version is { } added)
            {
                _versions.Add(added);
                _uses.Add(added);
                _bytes += added.Bytes;
            }
        }

        public void Set(string subject, SubjectSettings settings)
        {
            long bytes = new SubjectVersion(subject, 0, 0).Bytes;
            _bytes -= _settings.Remove(subject) ? bytes : 0;
            if (settings != SubjectSettings.None)
            {
                _settings.Add(subject, settings);
                _bytes += bytes;
            }
        }

        public void NoteRemoval(int id, Guid guid) => _removed[id] = guid;

        public Catalog Build(long revision, long lastId) => new()
        {
            Revision = revision, LastId = lastId, Bytes = _bytes, Versions = _versions.ToImmutable(), Uses = _uses.ToImmutable(),
            Referrers = _referrers.ToImmutable(), Schemas = _schemas.ToImmutable(), Guids = _guids.ToImmutable(),
            Fingerprints = _fingerprints.ToImmutable(), Settings = _settings.ToImmutable(), Removed = _removed.ToImmutable(),
        };

        private static IEnumerable<SubjectVersion> LinksOf(StoredSchema schema) =>
            schema.References.Count == 0 ? [] : schema.References.Select(link => new SubjectVersion(link.Subject, link.Version, schema.Id));
    }
}
