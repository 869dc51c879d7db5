using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;

namespace StreamHouse.Aspire.Hosting;

/// <summary>
/// The temporary data folders of one run, below the AppHost's <c>obj</c> folder. The end of the run deletes them. If the AppHost is killed, the next
/// run does.
/// </summary>
internal sealed class TemporaryFolders : IDisposable
{
    // The server's default ShutdownTimeout, and a margin.
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(15);

    private readonly string _run;

    public TemporaryFolders(IAspireStore store)
    {
        DirectoryInfo runs = Directory.CreateDirectory(Path.Combine(store.BasePath, "streamhouse"));
        foreach (DirectoryInfo run in runs.GetDirectories())
        {
            if (int.TryParse(run.Name.Split('-')[0], CultureInfo.InvariantCulture, out int appHost) && HasEnded(appHost, TimeSpan.Zero))
            {
                Delete(run.FullName);
            }
        }
        // Tests run several AppHosts in one process.
        _run = Path.Combine(runs.FullName, $"{Environment.ProcessId}-{Guid.NewGuid():N}");
    }

    /// <summary>The folder of a server. It stays the same when the server restarts during the run.</summary>
    public string Of(StreamHouseResource server) => Path.Combine(_run, server.Name);

    public void Dispose()
    {
        // Aspire does not wait for the processes that it stops, and a server writes to its folder until it ends.
        if (Directory.Exists(_run) && Directory.GetDirectories(_run).All(folder => ServerOf(folder) is not { } id || HasEnded(id, StopPatience)))
        {
            Delete(_run);
        }
    }

    private static int? ServerOf(string folder)
    {
        try
        {
            using var endpoints = JsonDocument.Parse(File.ReadAllText(Path.Combine(folder, "endpoints.json")));
            return endpoints.RootElement.GetProperty("pid").GetInt32();
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return null;
        }
    }

    private static bool HasEnded(int processId, TimeSpan patience)
    {
        try
        {
            using var process = Process.GetProcessById(processId);
            return process.WaitForExit(patience);
        }
        catch (ArgumentException)
        {
            return true;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            // The id belongs to another user's process by now.
            return false;
        }
    }

    private static void Delete(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Another AppHost deletes it too, or a file is still open. The next run tries again.
        }
    }
}
