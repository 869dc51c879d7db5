using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Kafka;

namespace StreamHouse.IntegrationTests.Transactions;

/// <summary>A process that copies the topic <see cref="Source"/> in transactions, and changes the values to upper case.</summary>
/// <param name="target">The topic that it writes. It also names the worker.</param>
/// <param name="start">Starts the process.</param>
/// <param name="mayEnd">Whether the process ends after an error, and expects to be started again.</param>
internal sealed class CopyWorker(string target, Func<ClientProcess> start, bool mayEnd = false) : IAsyncDisposable
{
    public const string Source = "input";

    private ClientProcess? _process;

    public string Target => target;

    /// <summary>The last lines of its output.</summary>
    public string Trouble => _process?.Complaints() ?? "";

    /// <summary>Kills the process with SIGKILL if it runs, and starts it.</summary>
    public async Task RestartAsync()
    {
        await DisposeAsync();
        _process = start();

        // The sample has these in its arguments, and does not read its input.
        await _process.SendAsync(new JsonObject { ["op"] = "copy", ["source"] = Source, ["target"] = target });
    }

    /// <summary>Starts the process again if it has ended, or fails the test if it must not end.</summary>
    public async Task WatchAsync()
    {
        if (_process!.HasEnded)
        {
            mayEnd.ShouldBeTrue($"{target} has ended:\n{Trouble}");
            await RestartAsync();
        }
    }

    public ValueTask DisposeAsync() => _process?.DisposeAsync() ?? ValueTask.CompletedTask;
}
