using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.ShopService;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Has the conventions that teams apply to a whole model.</summary>
internal sealed partial class ConventionalDb(DbContextOptions options) : DbContext(options)
{
    public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default)
    {
        foreach (EntityEntry entry in ChangeTracker.Entries())
        {
            entry.Entity.ShouldBeOfType<Invoice>();
            entry.Property("UpdatedBy").CurrentValue = "ann";
        }
        return base.SaveChangesAsync(cancellationToken);
    }

    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder)
    {
        configurationBuilder.Properties<string>().HaveMaxLength(5);
        configurationBuilder.Properties<byte[]>().HaveMaxLength(5);
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddStreamHouseTables().Entity<Invoice>();
        UseSequences(modelBuilder);
        foreach (IMutableEntityType type in modelBuilder.Model.GetEntityTypes().ToList())
        {
            EntityTypeBuilder entity = modelBuilder.Entity(type.ClrType).ToTable($"Tbl{type.GetTableName()}");
            entity.Property<DateTime>("UpdatedAt");
            entity.Property<string>("UpdatedBy").IsRequired();
            entity.HasQueryFilter(Expression.Lambda(Expression.Constant(false), Expression.Parameter(type.ClrType)));
            foreach (IMutableProperty column in type.GetProperties())
            {
                column.SetColumnName(column.Name.ToUpperInvariant());
                column.SetMaxLength(column.ClrType == typeof(string) ? 50 : column.GetMaxLength());
            }
        }
    }

    partial void UseSequences(ModelBuilder model);

    internal sealed class Billing(ConventionalDb db) : IRecordHandler<Order>
    {
        public Task HandleAsync(ConsumedRecord<Order> record, CancellationToken ct) => db.AddAsync(new Invoice { Order = record.Value.Id }, ct).AsTask();
    }
}
