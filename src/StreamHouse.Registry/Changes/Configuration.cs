using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Changes;

/// <summary>Decides on changes of the level and the mode.</summary>
internal static class Configuration
{
    /// <summary>Changes the own settings of a subject, or of the registry. Returns the former ones.</summary>
    /// <param name="catalog">The registry.</param>
    /// <param name="changes">Receives the change.</param>
    /// <param name="subject">The subject, or <see cref="SubjectNames.Global"/>.</param>
    /// <param name="change">Makes the new settings from the former ones.</param>
    /// <param name="force">Whether the mode IMPORT may begin although there are versions.</param>
    public static SubjectSettings Change(
        Catalog catalog, CatalogChanges changes, string subject, Func<SubjectSettings, SubjectSettings> change, bool force)
    {
        SubjectSettings before = catalog.OwnSettingsOf(subject), after = change(before);
        if (after == before)
        {
            return before;
        }
        RegistryMode inherited = subject == SubjectNames.Global ? RegistryMode.ReadWrite : catalog.ModeOf(SubjectNames.Global);
        bool endsReadOnly = inherited == RegistryMode.ReadOnlyOverride
            || (after.Mode ?? inherited) is RegistryMode.ReadOnly or RegistryMode.ReadOnlyOverride;
        if (endsReadOnly && after with { Mode = before.Mode } != before)
        {
            catalog.RequireWritable(subject);
        }
        IEnumerable<SubjectVersion> versions = subject == SubjectNames.Global ? catalog.Versions : catalog.VersionsOf(subject, withDeleted: false);
        if (after.Mode == RegistryMode.Import && before.Mode != RegistryMode.Import && !force && versions.Any(static v => !v.IsDeleted))
        {
            throw new RegistryException(
                RegistryError.NotPermitted, $"{CatalogDemands.Describe(subject)} has versions. The mode IMPORT needs none, or the option force.");
        }
        changes.Put(subject, after);
        return before;
    }
}
