using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Grpc.Core;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.Hosting.Peers;

/// <summary>
/// Servers prove to each other that they belong to the fleet with a secret from their metadata. Whoever can read the metadata could do any harm
/// anyway, so the secret needs no setting.
/// </summary>
internal sealed class PeerSecret(AccessControl access)
{
    /// <summary>The request header with the secret.</summary>
    public const string Header = "streamhouse-peer-secret";

    /// <summary>The value of the header.</summary>
    public string Value { get; } = Convert.ToHexStringLower(access.Rules.Current.Secret!.Derive("peers"));

    /// <summary>The key of a fleet's links, unless a file replaces it. The header does not reveal it.</summary>
    public byte[] LinkKey { get; } = access.Rules.Current.Secret!.Derive("links");

    /// <summary>Makes endpoints refuse all callers without the secret.</summary>
    public void Guard(IEndpointConventionBuilder endpoints) => endpoints.WithMetadata(new WithoutLogin()).Add(endpoint =>
    {
        RequestDelegate next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => IsPeer(context.Request) ? next(context) : RefuseAsync(context);
    });

    private bool IsPeer(HttpRequest request) =>
        CryptographicOperations.FixedTimeEquals(
            MemoryMarshal.AsBytes(request.Headers[Header].ToString().AsSpan()), MemoryMarshal.AsBytes(Value.AsSpan()));

    private async Task RefuseAsync(HttpContext context)
    {
        const string Reason = "This service answers only the servers of its fleet.";
        await access.Authenticator.RefuseAsync(new Origin(FrontEnd.Grpc, context.Connection.RemoteIpAddress!.Unmapped()), LoginMethod.None, Reason);
        GrpcGate.Refuse(context, StatusCode.Unauthenticated, Reason);
    }
}
