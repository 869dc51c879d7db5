using System.Diagnostics;
using Npgsql;
using StreamHouse.Tests.Server;
using StreamHouse.Tests.Support;

[assembly: AssemblyFixture(typeof(PostgresServer))]

namespace StreamHouse.Tests.Support;

/// <summary>A PostgreSQL server (eng/postgres.sh) for all tests of a run. It starts when the first test asks for a database.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private const string Program = "/usr/bin/pg_lsclusters";

    private readonly string _folder = Path.Combine(FindRoom(), $"streamhouse-postgres-{Guid.NewGuid():N}");
    private readonly Lazy<Task<string>> _url;
    private int _databases;

    // Autovacuum would visit the database of each finished test once a minute.
    public PostgresServer() => _url = new Lazy<Task<string>>(() => ScriptAsync("start", _folder, "", "autovacuum=off"));

    /// <summary>Creates an empty database, or a copy of another one.</summary>
    /// <returns>Its connection string.</returns>
    public static async Task<string> CreateDatabaseAsync(string template = "template1")
    {
        RequiredTools.Require(Program);
        PostgresServer server = (await TestContext.Current.GetFixture<PostgresServer>())!;
        var administrator = new Uri(await server._url.Value);
        string name = $"test{Interlocked.Increment(ref server._databases)}";
        await using var connection = new NpgsqlConnection(Settings("postgres"));
        await connection.OpenAsync();
        await using var create = new NpgsqlCommand($"CREATE DATABASE {name} TEMPLATE {template}", connection);
        await create.ExecuteNonQueryAsync();
        return Settings(name);

        string Settings(string database) =>
            $"Host={administrator.Host};Port={administrator.Port};Username={administrator.UserInfo};Database={database}";
    }

    /// <summary>Creates an empty database, and returns the URL that PostgreSQL's own programs accept.</summary>
    public static async Task<string> CreateDatabaseUrlAsync()
    {
        NpgsqlConnectionStringBuilder database = new(await CreateDatabaseAsync());
        return $"postgres://{database.Username}@{database.Host}:{database.Port}/{database.Database}";
    }

    /// <summary>Runs a statement.</summary>
    /// <returns>The first column of the first row.</returns>
    public static async Task<object?> QueryAsync(string database, string sql)
    {
        await using NpgsqlConnection connection = new(database + ";Pooling=false");
        await connection.OpenAsync();
        await using NpgsqlCommand command = new(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Runs eng/postgres.sh.</summary>
    /// <returns>What it printed.</returns>
    public static Task<string> ScriptAsync(params string[] arguments) => RunAsync("eng/postgres.sh", Program, arguments);

    /// <summary>Runs eng/pgbouncer.sh.</summary>
    /// <returns>What it printed.</returns>
    public static Task<string> PoolerScriptAsync(params string[] arguments) => RunAsync("eng/pgbouncer.sh", "/usr/sbin/pgbouncer", arguments);

    private static async Task<string> RunAsync(string path, string tool, string[] arguments)
    {
        RequiredTools.Require(tool);
        using Process script = Process.Start(
            new ProcessStartInfo(Repository.PathOf(path), arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        string output = await script.StandardOutput.ReadToEndAsync();
        await script.WaitForExitAsync();
        return script.ExitCode == 0 ? output.Trim() : throw new InvalidOperationException(await script.StandardError.ReadToEndAsync());
    }

    public async ValueTask DisposeAsync()
    {
        if (_url.IsValueCreated)
        {
            await ScriptAsync("remove", _folder);
        }
    }

    // Hundreds of databases have hundreds of files each. Deleting them from a disk takes minutes.
    private static string FindRoom() => Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_FAST_FOLDER") ?? Path.GetTempPath();
}
