using StreamHouse.Replication;
using StreamHouse.Services.Starting;

namespace StreamHouse.Hosting.Engines;

/// <summary>The exit codes of a node of a Raft cluster.</summary>
internal static class NodeFailures
{
    /// <summary>Returns null if the exception is no refusal of the node.</summary>
    public static int? ExitCodeOf(Exception cause) => (cause as NodeRefusedException)?.Reason switch
    {
        null => null,
        NodeRefusal.Settings => ExitCode.InvalidConfiguration,
        NodeRefusal.Recovered => ExitCode.Recovered,
        _ => ExitCode.DataRefused,
    };
}
