using StreamHouse.Client;

namespace StreamHouse.Testing;

/// <summary>Where a <see cref="TestServer"/> keeps its data. Both kinds survive a restart, and are gone after the server is disposed.</summary>
public enum TestStorage
{
    /// <summary>In memory. Nothing is written to a disk.</summary>
    Memory,

    /// <summary>In a new temporary folder, with the files and the syncs of a real server.</summary>
    TemporaryFolder,
}

/// <summary>The settings of a <see cref="TestServer"/>.</summary>
public sealed class TestServerOptions
{
    /// <summary>Where the server keeps its data.</summary>
    public TestStorage Storage { get; set; }

    /// <summary>Topics to create at the start, each with its number of partitions.</summary>
    public IDictionary<string, int> Topics { get; } = new Dictionary<string, int>(StringComparer.Ordinal);

    /// <summary>
    /// The path of a file for <c>streamctl apply</c>, or null. The server applies it at each start. The first start fails if a change is refused.
    /// </summary>
    public string? ApplyFile { get; set; }

    /// <summary>The server's settings, with the keys and values of <c>streamhouse --set</c>, such as <c>["Topics:PartitionsDefault"] = "1"</c>.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Changes the client with which <c>NextAsync</c> reads, for example its serializer or its TLS files. That client has the server's address, and
    /// the administrator's login if the settings create one.
    /// </summary>
    public Action<StreamHouseClientOptions>? ConfigureClient { get; set; }

    /// <summary>Receives the server's log. Null for no log.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }
}
