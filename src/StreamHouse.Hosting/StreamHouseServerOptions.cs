namespace StreamHouse.Hosting;

/// <summary>The settings of an embedded server. It reads no settings file and none of the program's environment variables.</summary>
public sealed class StreamHouseServerOptions
{
    /// <summary>
    /// The settings, with the keys and values of <c>streamhouse --set</c>, such as <c>["DataDir"] = "data"</c> or <c>["KafkaPort"] = "0"</c>. The
    /// defaults are those of the program.
    /// </summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Receives the server's log. Null for no log. The server does not dispose it.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Receives the password that <c>Security:CreateAdmin</c> generates. Null for the standard output.</summary>
    public TextWriter? Output { get; set; }
}
