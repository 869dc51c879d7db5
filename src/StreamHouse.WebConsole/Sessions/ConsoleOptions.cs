using System.ComponentModel.DataAnnotations;

namespace StreamHouse.WebConsole.Sessions;

/// <summary>The settings of the web console.</summary>
public sealed record ConsoleOptions
{
    /// <summary>Whether the HTTP port serves the console. Null serves it if the port is on loopback, or if logins are on.</summary>
    public bool? Enabled { get; init; }

    /// <summary>Whether the server refuses every change that comes from the console.</summary>
    public bool ReadOnly { get; init; }

    /// <summary>The names under which browsers reach the console, separated by commas. Each is a host, or a host and a port.</summary>
    public string Hosts { get; init; } = "";

    /// <summary>The most browser tabs that this server serves at once.</summary>
    [Range(1, 10_000)]
    public int TabsMax { get; init; } = 128;

    /// <summary>People must log in again after this time.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "30.00:00:00")]
    public TimeSpan LoginLifetime { get; init; } = TimeSpan.FromHours(12);
}
