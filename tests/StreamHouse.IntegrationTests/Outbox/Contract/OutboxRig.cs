using System.Text;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Receiving;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.Records;
using StreamHouse.ShopService;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>A server, a database, and instances of a service. Their contexts are pooled, and retry on a database server.</summary>
public abstract class OutboxRig(ITestDatabase database) : IAsyncLifetime
{
    /// <summary>Of all statements of a save, only the insertion of its records has this text.</summary>
    protected const string Insert = "noted_ms";

    private readonly List<IHost> _hosts = [];
    private readonly List<IServiceScope> _scopes = [];

    /// <summary>The hooks of <see cref="Writer"/>.</summary>
    internal DatabaseHooks Hooks { get; } = new();

    internal LogLines Log { get; } = new() { LevelMin = LogLevel.Warning };

    protected string Name { get; } = $"shop-{Guid.NewGuid():N}";

    protected string Database { get; private set; } = "";

    protected TestServer Server { get; private set; } = null!;

    protected StreamHouseClient Client { get; private set; } = null!;

    /// <summary>An instance that does not relay.</summary>
    protected IHost Writer { get; private set; } = null!;

    /// <summary>A context of <see cref="Writer"/>.</summary>
    protected ShopDb Db { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await TestServer.StartAsync(new TestServerOptions { Topics = { ["orders"] = 1, ["invoices"] = 1 } }, Ct);
        Client = new(PatientClient.Options(Server.GrpcAddress));
        Database = await database.CreateAsync();
        Writer = await StartAsync(outbox => outbox.Relays = false, hooks: Hooks);
        Db = Open(Writer);
        await Db.Database.EnsureCreatedAsync(Ct);
    }

    public async ValueTask DisposeAsync()
    {
        _scopes.ForEach(scope => scope.Dispose());
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        await Client.DisposeAsync();
        await Server.DisposeAsync();
        database.Dispose();
    }

    internal async Task<IHost> StartAsync(Action<OutboxOptions>? outbox = null, Action<IServiceCollection>? more = null, DatabaseHooks? hooks = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(Log).AddHealthChecks();
        builder.Services.AddStreamHouse(client => client.Addresses = [Server.GrpcAddress]).AddOutbox<ShopDb>(Name, outbox);
        builder.Services.AddDbContextPool<ShopDb>(db => Connect(db).AddInterceptors(hooks ?? new()));
        more?.Invoke(builder.Services);
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync(Ct);
        return _hosts[^1];
    }

    // EF objects to more than twenty kinds of options in a process.
    protected DbContextOptionsBuilder Connect(DbContextOptionsBuilder options) =>
        database.Connect(options).ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning));

    /// <summary>Runs the commands of the migration that EF would generate between two models. Null has no tables.</summary>
    protected async Task MigrateAsync(DbContext? from, DbContext? to)
    {
        IRelationalModel? target = ModelOf(to);
        IReadOnlyList<MigrationOperation> steps = Db.GetService<IMigrationsModelDiffer>().GetDifferences(ModelOf(from), target);
        await Db.Database.OpenConnectionAsync(Ct);
        foreach (MigrationCommand command in Db.GetService<IMigrationsSqlGenerator>().Generate(steps, target?.Model))
        {
            await command.ExecuteNonQueryAsync(Db.GetService<IRelationalConnection>(), cancellationToken: Ct);
        }
        await Db.Database.CloseConnectionAsync();

        static IRelationalModel? ModelOf(DbContext? db) => db?.GetService<IDesignTimeModel>().Model.GetRelationalModel();
    }

    /// <summary>Runs work that begins a transaction. A retrying execution strategy allows that only inside its own call.</summary>
    protected Task RetryingAsync(Func<Task> work) => Db.Database.CreateExecutionStrategy().ExecuteAsync(work);

    /// <summary>Returns the inbox's id of an order that has the outbox's header.</summary>
    protected string InboxIdOf(Order order, IReadOnlyList<RecordHeader> headers) =>
        RecordIds.Of(new InboxDelivery("", Guid.Empty, new("orders", 0), 0, 0, headers, null)
        {
            Client = Client,
            Key = Encoding.UTF8.GetBytes(order.Customer),
            Value = JsonSerializer.SerializeToUtf8Bytes(order, JsonSerializerOptions.Web),
        });

    protected ShopDb Open(IHost host)
    {
        _scopes.Add(host.Services.CreateScope());
        return _scopes[^1].ServiceProvider.GetRequiredService<ShopDb>();
    }

    protected async Task<Order> PlaceAsync(int number, string customer = "ann")
    {
        Order order = Db.Place(customer, number);
        await Db.SaveChangesAsync(Ct);
        return order;
    }

    /// <summary>Waits for the last of these orders, and checks that the topic has exactly them.</summary>
    protected async Task ShouldPublishAsync(params Order[] orders) =>
        (await Eventually.ValueAsync(() => Client.ReadOrdersAsync(), read => read.Contains(orders[^1]), explain: _ => Explain())).ShouldBe(orders);

    protected Task AwaitCleanedAsync() =>
        Eventually.TrueAsync(async () => !await Db.Set<OutboxRecord>().AnyAsync(Ct), explain: Explain);

    /// <summary>Returns the descriptions of the checks.</summary>
    protected async Task<string> AwaitHealthAsync(IHost host, HealthStatus status)
    {
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        HealthReport report =
            await Eventually.ValueAsync(() => health.CheckHealthAsync(Ct), found => found.Status == status, explain: _ => Explain());
        return string.Concat(report.Entries.Values.Select(entry => entry.Description));
    }

    protected string Explain() => string.Join('\n', Log.All.Distinct().Take(10));
}
