using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using StreamHouse.Client.EntityFrameworkCore.Tables;

namespace StreamHouse.Client.EntityFrameworkCore.Receiving;

/// <summary>The statement that looks up ids and inserts the new ones at once. It takes the group, the ids, their short forms and the expiry.</summary>
internal static class PostgresClaim
{
    private static readonly string[] UsualTypes =
        [$"character varying({TableModel.GroupCharsMax})", $"character varying({TableModel.RecordIdCharsMax})", "bigint"];

    /// <summary>Returns null for another database, and if the application's conventions have changed more than the table's names.</summary>
    public static string? Find(DbContext db) => db.Require<InboxRow>().GetOrAddRuntimeAnnotationValue("StreamHouse:Claim", Write, db);

    private static string? Write(DbContext? db)
    {
        IEntityType table = db!.Require<InboxRow>();
        IEnumerable<string?> types = table.GetProperties().Select(column => column.GetTypeMapping().Converter is null ? column.GetColumnType() : null);
        if (db!.Database.ProviderName != TableAccess.Postgres || !types.SequenceEqual(UsualTypes))
        {
            return null;
        }
        ISqlGenerationHelper sql = db.GetService<ISqlGenerationHelper>();
        string name = sql.DelimitIdentifier(table.GetTableName()!, table.GetSchema());
        string group = NameOf(nameof(InboxRow.Group));
        string id = NameOf(nameof(InboxRow.RecordId));
        return $$"""
            INSERT INTO {{name}} ({{group}}, {{id}}, {{NameOf(nameof(InboxRow.ExpiresMs))}}) SELECT {0}, unnest({1}), {3}
            WHERE NOT EXISTS (SELECT FROM {{name}} WHERE {{group}} = '' AND {{id}} = ANY ({2})) ON CONFLICT DO NOTHING
            """;

        string NameOf(string property) => sql.DelimitIdentifier(table.GetProperty(property).GetColumnName());
    }
}
