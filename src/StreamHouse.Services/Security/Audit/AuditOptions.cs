using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Services.Security.Audit;

/// <summary>Where the server records who did what.</summary>
internal sealed record AuditOptions
{
    /// <summary>Whether the server keeps an audit log. Null keeps one if logins are on, or if <see cref="Path"/> is set.</summary>
    public bool? Enabled { get; init; }

    /// <summary>
    /// The file for the events, or <c>-</c> for standard output. If empty, a unified server uses <c>audit.jsonl</c> in its data folder, and a
    /// distributed one uses standard output.
    /// </summary>
    public string Path { get; init; } = "";

    /// <summary>At this size, the file is renamed to end in <c>.1</c>. That replaces the previous such file.</summary>
    [Range(typeof(long), "4096", "1099511627776")]
    public long FileBytesMax { get; init; } = 64L << 20;

    /// <summary>Whether the events also go to the topic <c>__audit</c>.</summary>
    public bool ToTopic { get; init; } = true;
}
