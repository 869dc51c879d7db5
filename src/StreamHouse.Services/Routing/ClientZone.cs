using StreamHouse.Rpc.Wire;

namespace StreamHouse.Services.Routing;

/// <summary>Reads the zone that a client names. It is empty if the client names none.</summary>
internal static class ClientZone
{
    private const string Prefix = "zone=";

    /// <summary>Reads the header of an HTTP request or a gRPC call.</summary>
    public static string Of(HttpRequest request) => Uri.UnescapeDataString(request.Headers[ZoneHeader.Name].ToString());

    /// <summary>Reads a Kafka client id such as <c>billing,zone=a</c>. Produce and Metadata requests have no field for a rack.</summary>
    public static ReadOnlySpan<char> InClientId(ReadOnlySpan<char> clientId)
    {
        foreach (Range part in clientId.Split(','))
        {
            ReadOnlySpan<char> text = clientId[part].Trim();
            if (text.StartsWith(Prefix, StringComparison.Ordinal))
            {
                return text[Prefix.Length..];
            }
        }
        return [];
    }
}
