using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresTopicTests : TopicStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresSessionTests : SessionStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresUsageTests : UsageStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresSettingTests : SettingStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresLeaseTests : LeaseStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresCompactionTests : CompactionStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresMergeTests : MergeStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresSharedObjectTests : SharedObjectContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresTransactionTests : TransactionStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresManifestTests : ManifestStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresGroupTests : GroupStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresObjectLedgerTests : ObjectLedgerContract;

internal static class PostgresStores
{
    // A copy of a database is much faster than the migrations.
    private static readonly Lazy<Task<string>> Template = new(async () =>
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        await using SqlMetadataStore store = await OpenAsync(database, new ManualTimeProvider(), CancellationToken.None);
        return new NpgsqlConnectionStringBuilder(database).Database!;
    });

    /// <summary>Opens a store in a new database. Its clock is the test's instead of the server's.</summary>
    public static async Task<IMetadataStore> OpenAsync(TimeProvider clock, CancellationToken ct) =>
        await OpenAsync(await PostgresServer.CreateDatabaseAsync(await Template.Value), clock, ct);

    private static async Task<SqlMetadataStore> OpenAsync(string database, TimeProvider clock, CancellationToken ct)
    {
        PostgresOptions options = new() { Url = database };
        DatabaseUrl url = DatabaseUrl.Parse(options.Url);
        return await SqlMetadataStore.OpenPostgresAsync(options, url, new ClockedDialect(url.ToString(), clock), NullLogger.Instance, ct);
    }

    private sealed class ClockedDialect(string source, TimeProvider clock) : PostgresDialect(source)
    {
        public override string Now => $"CAST({clock.GetUtcNow().ToUnixTimeMilliseconds()} AS bigint)";
    }
}

[OnStore(StoreKind.Postgres)]
public sealed class PostgresReplicaTests : ReplicaStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresHoldTests : HoldStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresMirrorTests : MirrorStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresSplitTests : SplitStoreContract;

[OnStore(StoreKind.Postgres)]
public sealed class PostgresQueueTests : QueueStoreContract;
