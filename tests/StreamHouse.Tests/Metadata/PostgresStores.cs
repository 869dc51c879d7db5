using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Metadata;

[Full]
public sealed class PostgresTopicTests : TopicStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresSessionTests : SessionStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresUsageTests : UsageStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresSettingTests : SettingStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresLeaseTests : LeaseStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresCompactionTests : CompactionStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresMergeTests : MergeStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresSharedObjectTests : SharedObjectContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresTransactionTests : TransactionStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresManifestTests : ManifestStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresGroupTests : GroupStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresObjectLedgerTests : ObjectLedgerContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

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

[Full]
public sealed class PostgresReplicaTests : ReplicaStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresHoldTests : HoldStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresMirrorTests : MirrorStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}

[Full]
public sealed class PostgresSplitTests : SplitStoreContract
{
    protected override Task<IMetadataStore> OpenAsync() => PostgresStores.OpenAsync(Clock, Ct);
}
