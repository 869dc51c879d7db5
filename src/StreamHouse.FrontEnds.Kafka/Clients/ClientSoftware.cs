namespace StreamHouse.FrontEnds.Kafka.Clients;

/// <summary>The library that a client names in its ApiVersions request (KIP-511).</summary>
/// <param name="Name">For example <c>apache-kafka-java</c>.</param>
/// <param name="Release">For example <c>3.7.0</c>.</param>
internal sealed record ClientSoftware(string Name, string Release)
{
    private const string LibraryName = "rdkafka";

    /// <summary>
    /// The version of librdkafka, or null for other libraries. Bindings name it in their release, such as <c>2.0.2-librdkafka-2.0.2</c>.
    /// </summary>
    public Version? Librdkafka { get; } = FindLibrary($"{Name} {Release}");

    /// <summary>Whether it is franz-go, which keeps its metadata for minutes unless a request gets a retriable error.</summary>
    public bool IsFranzGo => Name == "kgo";

    public override string ToString() => $"{Name} {Release}";

    private static Version? FindLibrary(string text)
    {
        int at = text.LastIndexOf(LibraryName, StringComparison.OrdinalIgnoreCase);
        if (at < 0)
        {
            return null;
        }
        ReadOnlySpan<char> number = text.AsSpan(at + LibraryName.Length).TrimStart(" -v");
        int end = number.IndexOfAnyExceptInRange('.', '9');
        return Version.TryParse(end < 0 ? number : number[..end], out Version? version) ? version : new Version(0, 0);
    }
}
