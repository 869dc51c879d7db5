using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Rest;

/// <summary>Serves the routes below <c>/config</c> and <c>/mode</c>, for a subject or for the registry.</summary>
internal static class SettingRoutes
{
    public static async Task GetLevelAsync(RestCall call, string subject)
    {
        Catalog catalog = await call.Reads.ReadAsync(subject);
        SubjectSettings own = catalog.OwnSettingsOf(subject);
        if (own is { Level: null, Normalize: null } && !Inherits(call, subject))
        {
            throw NoOwnLevel(subject);
        }
        await WriteAsync(call, "compatibilityLevel", catalog.LevelOf(subject).Name(), own.Normalize);
    }

    public static Task PutLevelAsync(RestCall call, string subject) => call.WithBodyAsync(async body =>
    {
        string? name = body.Compatibility ?? body.CompatibilityLevel;
        if (body.HasForeignSetting() || (name is null && body.Normalize is null))
        {
            throw new RegistryException(
                RegistryError.InvalidLevel, "The body must set 'compatibility' or 'normalize'. This registry has no other setting.");
        }
        CompatibilityLevel? level = name is null ? null : SettingNames.ParseLevel(name);
        await call.Writes.ConfigureAsync(
            subject, own => own with { Level = level ?? own.Level, Normalize = body.Normalize ?? own.Normalize }, force: false);
        await WriteAsync(call, "compatibility", level?.Name(), body.Normalize);
    });

    public static async Task DeleteLevelAsync(RestCall call, string subject)
    {
        SubjectSettings before = await call.Writes.ConfigureAsync(subject, static own => own with { Level = null, Normalize = null }, force: false);
        if (before is { Level: null, Normalize: null } && subject != SubjectNames.Global)
        {
            call.Reads.Known.RequireSubject(subject, withDeleted: true);
            throw NoOwnLevel(subject);
        }
        await WriteAsync(call, "compatibilityLevel", (before.Level ?? call.Reads.Known.LevelOf(subject)).Name(), before.Normalize);
    }

    public static async Task GetModeAsync(RestCall call, string subject)
    {
        Catalog catalog = await call.Reads.ReadAsync(subject);
        RegistryMode mode = Inherits(call, subject) ? catalog.ModeOf(subject) : catalog.OwnSettingsOf(subject).Mode ?? throw NoOwnMode(subject);
        await WriteAsync(call, "mode", mode.Name());
    }

    public static Task PutModeAsync(RestCall call, string subject) => call.WithBodyAsync(async body =>
    {
        RegistryMode mode = SettingNames.ParseMode(body.Mode ?? "");
        await call.Writes.ConfigureAsync(subject, own => own with { Mode = mode }, call.Flag("force"));
        await WriteAsync(call, "mode", mode.Name());
    });

    public static async Task DeleteModeAsync(RestCall call, string subject)
    {
        SubjectSettings before = await call.Writes.ConfigureAsync(subject, static own => own with { Mode = null }, force: false);
        await WriteAsync(call, "mode", (before.Mode ?? (subject == SubjectNames.Global ? RegistryMode.ReadWrite : throw NoOwnMode(subject))).Name());
    }

    private static bool Inherits(RestCall call, string subject) => subject == SubjectNames.Global || call.Flag("defaultToGlobal");

    private static RegistryException NoOwnLevel(string subject) =>
        new(RegistryError.NoOwnLevel, $"Subject '{subject}' has no compatibility level of its own.");

    private static RegistryException NoOwnMode(string subject) => new(RegistryError.NoOwnMode, $"Subject '{subject}' has no mode of its own.");

    private static Task WriteAsync(RestCall call, string name, string? value, bool? normalize = null) => call.WriteAsync(json =>
    {
        json.WriteStartObject();
        if (value is not null)
        {
            json.WriteString(name, value);
        }
        if (normalize is { } isOn)
        {
            json.WriteBoolean("normalize", isOn);
        }
        json.WriteEndObject();
    });
}
