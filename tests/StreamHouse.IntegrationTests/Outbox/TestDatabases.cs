using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Npgsql;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

internal sealed class SqliteDatabase : ITestDatabase
{
    private readonly TempFolder _folder = new();

    private string Address => $"Data Source={_folder.Path}/shop.db;Default Timeout=120";

    public Task<string> CreateAsync() => Task.FromResult(Address);

    public DbContextOptionsBuilder Connect(DbContextOptionsBuilder options) => options.UseSqlite(Address);

    public void Dispose()
    {
        using SqliteConnection pooled = new(Address);
        SqliteConnection.ClearPool(pooled);
        _folder.Dispose();
    }
}

internal sealed class PostgresDatabase : ITestDatabase
{
    private NpgsqlDataSource? _source;

    public async Task<string> CreateAsync()
    {
        string address = await PostgresServer.CreateDatabaseAsync();
        _source = NpgsqlDataSource.Create(address);
        return address;
    }

    public DbContextOptionsBuilder Connect(DbContextOptionsBuilder options) => options.UseNpgsql(_source!, npgsql => npgsql.EnableRetryOnFailure());

    public void Dispose() => _source?.Dispose();
}

internal sealed partial class ConventionalDb
{
    partial void UseSequences(ModelBuilder model)
    {
        if (Database.IsNpgsql())
        {
            NpgsqlModelBuilderExtensions.UseHiLo(model);
        }
    }
}
