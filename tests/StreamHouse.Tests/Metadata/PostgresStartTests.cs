using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

/// <summary>Opening a database: upgrades of the schema, and what an operator reads when it cannot be used.</summary>
[Full]
public sealed class PostgresStartTests
{
    [Fact]
    public async Task Several_processes_that_start_at_once_create_the_schema_once()
    {
        string database = await PostgresServer.CreateDatabaseAsync();

        SqlMetadataStore[] stores = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => OpenAsync(database)));

        (await PostgresServer.QueryAsync(database, "SELECT count(*) FROM schema_version")).ShouldBe((long)Migrations.Current);
        foreach (SqlMetadataStore store in stores)
        {
            (await store.ListTopicsAsync(Ct)).ShouldBeEmpty();
            await store.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_newer_schema_is_refused_by_name()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await (await OpenAsync(database)).DisposeAsync();
        await PostgresServer.QueryAsync(database, "INSERT INTO schema_version (version, applied_at) VALUES (999, 0)");

        string message = await RefusedAsync(database);
        message.ShouldContain("schema version 999");
        message.ShouldContain(DatabaseUrl.Parse(database).ToString());
        message.ShouldContain("Upgrade");
    }

    [Fact]
    public async Task Missing_rights_are_named()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        string user = $"guest_{Guid.NewGuid():N}";
        await PostgresServer.QueryAsync(database, $"CREATE ROLE {user} LOGIN");

        (await RefusedAsync($"{database};Username={user}")).ShouldContain("GRANT CREATE ON SCHEMA public");
    }

    [Fact]
    public async Task A_missing_right_on_one_table_is_named_at_the_start()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await (await OpenAsync(database)).DisposeAsync();
        string user = $"guest_{Guid.NewGuid():N}";
        await PostgresServer.QueryAsync(
            database,
            $"CREATE ROLE {user} LOGIN; GRANT ALL ON SCHEMA public TO {user}; GRANT ALL ON ALL TABLES IN SCHEMA public TO {user}; "
            + $"REVOKE INSERT ON segments FROM {user}");

        (await RefusedAsync($"{database};Username={user}")).ShouldContain(": segments. Make it their owner");
    }

    [Fact]
    public async Task A_missing_schema_is_named()
    {
        string database = await PostgresServer.CreateDatabaseAsync();

        (await RefusedAsync($"{database};Search Path=nowhere")).ShouldContain("correct search_path");
    }

    // Both calls last until their timeout, and name the cause only if the server has refused them by then. So they share one long wait.
    [Fact]
    public Task A_read_only_database_and_a_forgotten_lock_are_named() => Task.WhenAll(ShouldNameReadOnlyAsync(), ShouldNameLockAsync());

    private static async Task ShouldNameReadOnlyAsync()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await PostgresServer.QueryAsync(
            database, $"ALTER DATABASE {DatabaseUrl.Parse(database).Database} SET default_transaction_read_only = on");

        MetadataUnavailableException error = await Should.ThrowAsync<MetadataUnavailableException>(
            () => OpenAsync(new PostgresOptions { Url = database, CallTimeout = TimeSpan.FromSeconds(8) }));

        error.Message.ShouldContain("is read-only");
    }

    private static async Task ShouldNameLockAsync()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await using SqlMetadataStore store = await OpenAsync(new PostgresOptions { Url = database, CallTimeout = TimeSpan.FromSeconds(8) });
        await using NpgsqlConnection forgotten = new(database);
        await forgotten.OpenAsync(Ct);
        await using NpgsqlTransaction transaction = await forgotten.BeginTransactionAsync(Ct);
        await using NpgsqlCommand command = new("LOCK TABLE topics", forgotten, transaction);
        await command.ExecuteNonQueryAsync(Ct);

        MetadataUnavailableException error = await Should.ThrowAsync<MetadataUnavailableException>(() => store.ListTopicsAsync(Ct));

        error.Message.ShouldContain("pg_stat_activity");
    }

    [Fact]
    public async Task An_unknown_database_is_named()
    {
        string message = await RefusedAsync($"{await PostgresServer.CreateDatabaseAsync()};Database=nowhere");
        message.ShouldContain("/nowhere does not exist");
        message.ShouldContain("CREATE DATABASE");
    }

    [Fact]
    public async Task An_unknown_user_is_refused()
    {
        string message = await RefusedAsync($"{await PostgresServer.CreateDatabaseAsync()};Username=nobody;Password=secret");
        message.ShouldContain("refuses the user");
        message.ShouldContain("DATABASE_URL");
        message.ShouldNotContain("secret");
    }

    [Fact]
    public async Task An_old_server_is_refused()
    {
        DatabaseUrl url = DatabaseUrl.Parse(await PostgresServer.CreateDatabaseAsync());
        using TcpProxy proxy = new(url.Hosts[0].Port) { OpenTap = () => ReportVersion14 };

        string message = await RefusedAsync($"Host=127.0.0.1;Port={proxy.Port};Username={url.Settings.Username};Database={url.Database};SSL Mode=Disable");
        message.ShouldContain("has version 14.");
        message.ShouldContain("15 or newer");
    }

    [Theory]
    [InlineData("postgres://me:Zk3/Zk3@db.example.org/records")]
    [InlineData("postgres://me:33/Zk3@db.example.org/records")]
    [InlineData("postgres://me:Zk3?Zk3=Zk3@db.example.org/records")]
    [InlineData("postgres://me:Zk3/Zk3?Zk3@db.example.org/records")]
    [InlineData("postgres://me:3@3/Zk3@db.example.org/records")]
    public void Special_characters_in_a_password_are_explained_without_printing_it(string url)
    {
        string problem = new PostgresOptions { Url = url }.Validate().ShouldHaveSingleItem();

        problem.ShouldContain("percent-encoded");
        problem.ShouldNotContain("Zk3");
        problem.ShouldNotContain("33");
    }

    [Theory]
    [InlineData("postgres://me:Zk3%2FZk3@db.example.org/records")]
    [InlineData("postgres://db.example.org/records?user=me@example.org&password=Zk3/Zk3")]
    public void A_password_may_have_special_characters(string url) =>
        DatabaseUrl.Parse(url).Settings.Password.ShouldBe("Zk3/Zk3");

    [Theory]
    [InlineData("postgres://me@127.0.0.1:1/db", "127.0.0.1:1")]
    [InlineData("postgres://me@no-such-host.invalid/db", "no-such-host.invalid")]
    [InlineData("postgres://me@127.0.0.1:1,127.0.0.1:2/db", "127.0.0.1:2")]
    public async Task An_unreachable_server_is_named_and_may_return(string url, string host)
    {
        MetadataUnavailableException error = await Should.ThrowAsync<MetadataUnavailableException>(() => OpenAsync(url));
        error.Message.ShouldContain(host);
    }

    [Fact]
    public async Task Several_hosts_need_synchronous_replication_or_consent()
    {
        DatabaseUrl url = DatabaseUrl.Parse(await PostgresServer.CreateDatabaseAsync());
        string host = $"127.0.0.1:{url.Hosts[0].Port}";
        PostgresOptions options = new() { Url = $"postgres://{url.Settings.Username}@{host},{host}/{url.Database}" };

        string message = (await Should.ThrowAsync<BrokerException>(() => OpenAsync(options))).Message;
        message.ShouldContain("synchronous_standby_names");
        message.ShouldContain("Postgres:AllowLossyFailover");

        LogLines log = new();
        await (await OpenAsync(options with { AllowLossyFailover = true }, log)).DisposeAsync();
        log.All.ShouldHaveSingleItem().ShouldContain("can lose acknowledged records");
    }

    private static async Task<string> RefusedAsync(string url)
    {
        BrokerException error = await Should.ThrowAsync<BrokerException>(() => OpenAsync(url));
        error.Code.ShouldBe(BrokerErrorCode.StorageFailed);
        return error.Message;
    }

    private static Task<SqlMetadataStore> OpenAsync(string url) => OpenAsync(new PostgresOptions { Url = url });

    private static Task<SqlMetadataStore> OpenAsync(PostgresOptions options, ILoggerFactory? log = null) =>
        SqlMetadataStore.OpenPostgresAsync(options, (log ?? NullLoggerFactory.Instance).CreateLogger<SqlMetadataStore>(), Ct);

    private static void ReportVersion14(LinkDirections direction, Span<byte> bytes)
    {
        if (direction == LinkDirections.ToClient && bytes.IndexOf("server_version\0"u8) is >= 0 and int at)
        {
            "14"u8.CopyTo(bytes[(at + "server_version\0"u8.Length)..]);
        }
    }
}
