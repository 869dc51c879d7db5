using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.EntityFrameworkCore;

namespace StreamHouse.IntegrationTests.Outbox;

public sealed class TenantConnectionTests() : OutboxRig(new PostgresDatabase())
{
    // Another user or search path can lead to another schema.
    [Theory]
    [InlineData("Username=north", true)]
    [InlineData("Search Path=north", true)]
    [InlineData("Application Name=north", false)]
    [InlineData("Command Timeout=99", false)]
    public async Task A_record_is_refused_if_its_connection_may_reach_other_tables_than_the_relay(string setting, bool isRefused)
    {
        IHost host = await StartAsync(outbox => outbox.Relays = false, services => services
            .AddOutbox<TenantDb>("tenants", outbox => outbox.Relays = false)
            .AddDbContext<TenantDb>(db => db.UseNpgsql($"{Database};Pooling=false")
                .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning))));
        TenantDb db = host.Services.GetRequiredService<TenantDb>();
        db.Database.SetConnectionString($"{Database};Pooling=false;{setting}");

        Exception? refusal = Record.Exception(() => db.Publish("orders", "ann", "north"));

        (refusal?.Message.Split('.')[0]).ShouldBe(isRefused ? "No outbox relays the database of this TenantDb" : null);
    }

    private sealed class TenantDb(DbContextOptions<TenantDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddStreamHouseTables();
    }
}
