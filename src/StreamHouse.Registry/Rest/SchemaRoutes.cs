using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;

namespace StreamHouse.Registry.Rest;

/// <summary>Serves the routes below <c>/schemas</c>.</summary>
internal static class SchemaRoutes
{
    public static async Task GetAsync(RestCall call, SchemaKey key)
    {
        (Catalog catalog, StoredSchema schema) = await call.Reads.GetAsync(key);
        await call.WriteSchemaAsync(catalog, schema, version: null);
    }

    public static async Task GetTextAsync(RestCall call, SchemaKey key)
    {
        (Catalog catalog, StoredSchema schema) = await call.Reads.GetAsync(key);
        await call.WriteTextAsync(catalog, schema);
    }

    public static async Task ListSubjectsAsync(RestCall call, SchemaKey key) =>
        await call.WriteListAsync((await UsesOfAsync(call, key)).Select(static version => version.Subject).Distinct());

    public static async Task ListVersionsAsync(RestCall call, SchemaKey key) => await call.WriteListAsync(
        await UsesOfAsync(call, key),
        static (json, version) =>
        {
            json.WriteStartObject();
            json.WriteString("subject", version.Subject);
            json.WriteNumber("version", version.Number);
            json.WriteEndObject();
        });

    public static async Task ListAsync(RestCall call)
    {
        Catalog catalog = await call.Reads.ReadAsync();
        (bool onlyLatest, bool withDeleted) = (call.Flag("latestOnly"), call.WithDeleted);
        await call.WriteListAsync(
            SubjectRoutes.Select(call, catalog).Where(version => !onlyLatest || version == catalog.RequireSubject(version.Subject, withDeleted)),
            (json, v) => RestResponse.WriteSchema(json, catalog.SchemaOf(v), catalog.SchemaOf(v).ReadText(), call.TakesAllFields, v));
    }

    // The uses of a schema change, so they need the newest catalog.
    private static async Task<IEnumerable<SubjectVersion>> UsesOfAsync(RestCall call, SchemaKey key)
    {
        await call.Reads.ReadAsync();
        (Catalog catalog, StoredSchema schema) = await call.Reads.GetAsync(key);
        return call.Reads.Visible(catalog.UsesOf(schema.Id), call.WithDeleted).Where(version => call.Covers(version.Subject));
    }
}
