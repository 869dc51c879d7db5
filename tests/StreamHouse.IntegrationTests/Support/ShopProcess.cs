using System.Collections.Concurrent;
using System.Diagnostics;

namespace StreamHouse.IntegrationTests.Support;

/// <summary>A process of eng/shop-service. Disposing of it kills it. It also ends with the tests' process, which holds its input.</summary>
internal sealed class ShopProcess : IAsyncDisposable
{
    public const string OnPostgres = "shop-service", OnMariaDb = "shop-service-mysql";

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;
    private bool _isKilled;

    public ShopProcess(string service, string[] arguments)
    {
        string folder = AppContext.BaseDirectory.Replace("tests/StreamHouse.IntegrationTests", $"eng/{service}", StringComparison.Ordinal);
        ProcessStartInfo start = new(Path.Combine(folder, service), arguments) { RedirectStandardInput = true, RedirectStandardError = true };
        _process = Process.Start(start)!;
        _process.ErrorDataReceived += (_, line) =>
        {
            _lines.Enqueue(line.Data ?? "");
            LedAt = line.Data?.Contains("relays the outbox", StringComparison.Ordinal) == true ? Stopwatch.GetTimestamp() : LedAt;
        };
        _process.BeginErrorReadLine();
    }

    /// <summary>When it last became the relay, or 0.</summary>
    public long LedAt { get; private set; }

    public string Log => string.Join('\n', _lines.TakeLast(40));

    public async Task FinishAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Eventually.Limit);
        _process.ExitCode.ShouldBe(0, Log);
    }

    public async Task StopSellingAsync()
    {
        await _process.StandardInput.WriteLineAsync();
        await Eventually.TrueAsync(() => _lines.Contains("The shop is closed."), explain: () => Log);
    }

    public async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref _isKilled, true))
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }
    }
}
