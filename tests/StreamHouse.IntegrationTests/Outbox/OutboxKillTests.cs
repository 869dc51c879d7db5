using System.Data.Common;
using MySqlConnector;
using Npgsql;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.ShopService;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>Three processes of two versions place, relay and bill orders. They, the database and the server are killed.</summary>
public sealed class OutboxKillTests : IAsyncDisposable
{
    private readonly TempFolder _data = new();
    private readonly string _postgres = TestSite.CreateFolder();
    private readonly int _postgresPort = FreePorts.Next(), _grpcPort = FreePorts.Next();
    private readonly List<ShopProcess> _shops = [];
    private MariaDbServer? _mariaDb;
    private ServerProcess? _server;

    public static TheoryData<string> Services => Tier.IsLong ? [ShopProcess.OnPostgres, ShopProcess.OnMariaDb] : [ShopProcess.OnPostgres];

    private string Database { get; set; } = "";

    private string Address => $"http://127.0.0.1:{_grpcPort}";

    [Theory]
    [MemberData(nameof(Services))]
    public async Task Each_committed_order_has_one_event_in_order_and_one_invoice(string service)
    {
        int kills = AuditSeed.GivenRounds ?? (Tier.IsLong ? 100 : 3);
        int seed = AuditSeed.Next();
        TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}");
        Random random = new(seed);
        _mariaDb = service == ShopProcess.OnMariaDb ? new() : null;
        Database = _mariaDb is null ? $"Host=127.0.0.1;Port={_postgresPort};Username=streamhouse;Database=postgres" : await _mariaDb.AddDatabaseAsync();
        await (_mariaDb?.StopAsync() ?? Task.CompletedTask);
        await Task.WhenAll(RestartDatabaseAsync(), RestartServerAsync());
        await using StreamHouseClient client = new(PatientClient.Options(Address));
        await client.Admin.CreateTopicAsync(new("orders") { Partitions = 3 }, Ct);
        await client.Admin.CreateTopicAsync(new("invoices") { Partitions = 3 }, Ct);
        await using (ShopProcess creating = new(service, ["fill", Address, Database, "0"]))
        {
            await creating.FinishAsync();
        }
        _shops.AddRange(Enumerable.Range(0, 3).Select(StartShop));

        for (int kill = 0; kill < kills; kill++)
        {
            // Each kill meets a relay that is at work.
            long before = await EndAsync();
            await Eventually.TrueAsync(async () => await EndAsync() > before, explain: Logs);
            await RealTime.PassAsync(random.Next(300), Ct);
            await ((kill % 5) switch
            {
                1 => RestartDatabaseAsync(),
                2 => RestartServerAsync(),
                4 => RestartAsync(_shops[random.Next(_shops.Count)]),
                _ => RestartAsync(_shops.MaxBy(shop => shop.LedAt)!),
            });
        }

        await Task.WhenAll(_shops.Select(shop => shop.StopSellingAsync()));
        List<Order> committed = await QueryAsync(
            """SELECT "Customer", "Number", "Id" FROM "Orders" ORDER BY 1, 2""", row => new Order(row.GetString(0), row.GetInt32(1), row.GetGuid(2)));
        await Eventually.TrueAsync(async () => (await ReadBilledAsync()).Count >= committed.Count, explain: Logs);
        await Eventually.ValueAsync(() => client.Queues.DescribeAsync("orders", "billing", Ct), queue => queue.Counts.Lag == 0);
        await Eventually.TrueAsync(async () => await QueryAsync("SELECT 1 FROM streamhouse_outbox_records", _ => true) is [], explain: Logs);

        // The sort is stable, so it keeps each key's order in the log.
        committed.ShouldNotBeEmpty();
        (await client.ReadOrdersAsync()).OrderBy(order => order.Customer, StringComparer.Ordinal).ShouldBe(committed);
        Guid[] ids = [.. committed.Select(order => order.Id).Order()];
        (await ReadBilledAsync()).Order().ShouldBe(ids);
        (await client.ReadOrdersAsync("invoices")).Select(order => order.Id).Order().ShouldBe(ids);
        TestContext.Current.TestOutputHelper.WriteLine($"{kills} kills, {committed.Count} committed orders");

        async Task<long> EndAsync() => (await client.Admin.ListOffsetsAsync("orders", OffsetSpec.LatestStable, ct: Ct)).Sum(end => end.Offset);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_shops.Select(shop => shop.DisposeAsync().AsTask()));
        await (_server?.DisposeAsync() ?? default);
        await PostgresServer.ScriptAsync("remove", _postgres);
        await (_mariaDb?.DisposeAsync() ?? default);
        _data.Dispose();
    }

    private Task<List<Guid>> ReadBilledAsync() => QueryAsync("SELECT \"Order\" FROM \"Invoices\"", row => row.GetGuid(0));

    // This process has EF Core 11, which cannot reach MariaDB.
    private async Task<List<T>> QueryAsync<T>(string sql, Func<DbDataReader, T> read)
    {
        await using DbDataSource source = _mariaDb is null ? NpgsqlDataSource.Create(Database) : new MySqlDataSource(Database);
        await using DbCommand command = source.CreateCommand(_mariaDb is null ? sql : sql.Replace('"', '`'));
        await using DbDataReader reader = await command.ExecuteReaderAsync(Ct);
        List<T> rows = [];
        while (await reader.ReadAsync(Ct))
        {
            rows.Add(read(reader));
        }
        return rows;
    }

    private string Logs() => string.Join("\n\n", _shops.Select(shop => shop.Log));

    private async Task RestartAsync(ShopProcess shop)
    {
        await shop.DisposeAsync();
        int index = _shops.IndexOf(shop);
        _shops[index] = StartShop(index);
    }

    private ShopProcess StartShop(int index) =>
        new(_mariaDb is null ? ShopProcess.OnPostgres : ShopProcess.OnMariaDb, [index == 0 ? "sell" : "sell-gifts", Address, Database]);

    private Task RestartDatabaseAsync() => _mariaDb?.RestartAsync() ?? RestartPostgresAsync();

    private async Task RestartPostgresAsync()
    {
        await PostgresServer.ScriptAsync("stop", _postgres);
        await PostgresServer.ScriptAsync("start", _postgres, $"{_postgresPort}");
    }

    private async Task RestartServerAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } running)
        {
            await running.KillAsync();
            await running.DisposeAsync();
        }
        _server = await TestSite.Busy.In(_data.Path).With($"GrpcPort={_grpcPort}").StartProcessAsync();
    }
}
