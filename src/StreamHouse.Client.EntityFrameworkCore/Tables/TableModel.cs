using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace StreamHouse.Client.EntityFrameworkCore.Tables;

/// <summary>Adds our tables to a model. Only what is set here wins over the application's conventions, so attributes would not do.</summary>
internal static class TableModel
{
    // Together they are the longest key of MySQL.
    public const int GroupCharsMax = 448, RecordIdCharsMax = 320;

    // With a model's UseHiLo, each process would have its own range of numbers, and they would not tell the order of saves.
    private static readonly (string Annotation, string Type, string Value)[] Identities =
    [
        ("Npgsql:ValueGenerationStrategy",
            "Npgsql.EntityFrameworkCore.PostgreSQL.Metadata.NpgsqlValueGenerationStrategy, Npgsql.EntityFrameworkCore.PostgreSQL", "IdentityByDefaultColumn"),
        ("SqlServer:ValueGenerationStrategy",
            "Microsoft.EntityFrameworkCore.Metadata.SqlServerValueGenerationStrategy, Microsoft.EntityFrameworkCore.SqlServer", "IdentityColumn"),
    ];

    public static void AddTo(ModelBuilder model, string? schema)
    {
        EntityTypeBuilder<OutboxRecord> records = model.Entity<OutboxRecord>().ToTable("streamhouse_outbox_records", schema);
        records.Property(row => row.Topic).HasMaxLength(TopicNames.LengthMax);
        foreach (IMutableProperty bytes in records.Metadata.GetProperties().Where(column => column.ClrType == typeof(byte[])))
        {
            bytes.SetMaxLength(null);
        }
        PropertyBuilder<long> number = records.Property(row => row.Number).ValueGeneratedOnAdd();
        foreach ((string annotation, string type, string value) in Identities)
        {
            if (Type.GetType(type) is { } strategies)
            {
                number.HasAnnotation(annotation, Enum.Parse(strategies, value));
            }
        }
        EntityTypeBuilder<InboxRow> inbox = model.Entity<InboxRow>().ToTable("streamhouse_inbox", schema);
        inbox.Property(row => row.Group).HasMaxLength(GroupCharsMax);
        inbox.Property(row => row.RecordId).HasMaxLength(RecordIdCharsMax);
        model.Entity<OutboxLease>().ToTable("streamhouse_outbox_lease", schema);
        model.Entity<OutboxRow>().ToTable("streamhouse_outbox", schema);
    }
}
