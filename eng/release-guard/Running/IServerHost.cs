using System.Text.Json.Nodes;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>Runs one server: as a program, or inside a test.</summary>
public interface IServerHost : IAsyncDisposable
{
    /// <summary>Waits until the server is ready, and returns its addresses in the form of <c>endpoints.json</c>.</summary>
    Task<JsonNode> AwaitEndpointsAsync();

    /// <summary>Stops the server as SIGTERM does, and returns its exit code.</summary>
    Task<int> StopAsync();
}
