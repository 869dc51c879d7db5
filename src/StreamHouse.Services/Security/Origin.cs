using System.Net;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Security;

/// <summary>Where a request comes from.</summary>
/// <param name="FrontEnd">Its protocol.</param>
/// <param name="Address">
/// The address of the connection's other end, or of the browser that the console acts for. Headers of proxies do not count, because any client can
/// send them.
/// </param>
/// <param name="ClientId">What the client calls itself. Empty if it does not say.</param>
internal sealed record Origin(FrontEnd FrontEnd, IPAddress Address, string ClientId = "")
{
    /// <summary>Returns the same origin with another client id. It cuts a long id, and allocates nothing if the id is the same.</summary>
    public Origin WithClientId(string? clientId)
    {
        ReadOnlySpan<char> text = clientId.AsSpan(0, Math.Min(clientId?.Length ?? 0, QuotaEntity.NameCharsMax));
        return text.SequenceEqual(ClientId) ? this : this with { ClientId = text.ToString() };
    }
}
