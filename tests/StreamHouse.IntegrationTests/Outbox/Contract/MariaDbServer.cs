using System.Diagnostics;
using MySqlConnector;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>A MariaDB server on loopback. It starts when a test first asks for a database.</summary>
public sealed class MariaDbServer : IAsyncDisposable
{
    private const string Program = "/usr/sbin/mariadbd";

    private readonly Lazy<Task> _started;
    private TempFolder? _folder;
    private Process? _process;
    private int _port, _databases;

    public MariaDbServer() => _started = new(RestartAsync);

    public async Task<string> AddDatabaseAsync()
    {
        await _started.Value;
        string name = $"test{Interlocked.Increment(ref _databases)}";
        await RunAsync($"CREATE DATABASE {name}");
        return $"{Address};Database={name}";
    }

    /// <summary>Kills the server if it runs, and starts it. Commits reach the kernel, so they survive that.</summary>
    public async Task RestartAsync()
    {
        RequiredTools.Require(Program);
        await KillAsync();
        _folder ??= new TempFolder();
        _port = _port == 0 ? FreePorts.Next() : _port;
        string[] arguments =
        [
            "--no-defaults", $"--user={Environment.UserName}", $"--datadir={_folder.Path}", "--socket=s", "--log-error=server.log",
            "--bind-address=127.0.0.1", $"--port={_port}", "--skip-grant-tables", "--character-set-server=utf8mb4", "--max-connections=500",
            "--innodb-flush-log-at-trx-commit=2", "--innodb-log-file-size=8M", "--innodb-buffer-pool-size=32M", "--innodb-file-per-table=0",
        ];
        _process = Process.Start(new ProcessStartInfo(Program, arguments) { RedirectStandardError = true });
        await Eventually.TrueAsync(
            async () => await Xunit.Record.ExceptionAsync(() => RunAsync("SELECT 1")) is null,
            explain: () => File.ReadAllText(Path.Combine(_folder.Path, "server.log")));
    }

    /// <summary>InnoDB cannot recover from a kill before its first orderly stop.</summary>
    public async Task StopAsync()
    {
        await RunAsync("SHUTDOWN");
        await _process!.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _folder?.Dispose();
    }

    private string Address => $"Server=127.0.0.1;Port={_port};User=root;SslMode=None;UseXaTransactions=false";

    private async Task RunAsync(string sql)
    {
        await using MySqlConnection connection = new($"{Address};Pooling=false");
        await connection.OpenAsync();
        await using MySqlCommand command = new(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task KillAsync()
    {
        using Process? running = Interlocked.Exchange(ref _process, null);
        running?.Kill();
        await (running?.WaitForExitAsync() ?? Task.CompletedTask);
    }
}
