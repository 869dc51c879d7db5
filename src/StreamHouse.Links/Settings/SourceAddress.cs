using System.Globalization;
using System.Net;

namespace StreamHouse.Links.Settings;

/// <summary>The address of a broker. Its text is safe to show.</summary>
internal sealed record SourceAddress
{
    private SourceAddress(string host, int port) => (Host, Port) = (host, port);

    public string Host { get; }

    public int Port { get; }

    /// <summary>Whether the host is this machine, whatever a name server says.</summary>
    public bool IsLoopback => IPAddress.TryParse(Host, out IPAddress? address)
        ? IPAddress.IsLoopback(address)
        : Host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns null unless the host is a name or an IP address, and the port is valid.</summary>
    public static SourceAddress? Of(string host, int port)
    {
        host = host is ['[', .. var inner, ']'] ? inner : host;
        bool isPlain = host.Length <= 253 && host.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or ':' or '%');
        return isPlain && port is > 0 and <= ushort.MaxValue && host is not ("0.0.0.0" or "::") && Uri.CheckHostName(host) != UriHostNameType.Unknown
            ? new(host, port) : null;
    }

    /// <summary>Parses <c>host:port,host:port</c>. Null if any part is invalid.</summary>
    public static SourceAddress[]? ParseList(string text)
    {
        SourceAddress?[] parts = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];
        return parts.Contains(null) ? null : [.. parts.OfType<SourceAddress>().Distinct()];
    }

    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    private static SourceAddress? Parse(string text) =>
        text.LastIndexOf(':') is > 0 and var colon && (text[0] == '[' || text.IndexOf(':', StringComparison.Ordinal) == colon)
        && int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port) ? Of(text[..colon], port) : null;
}
