using System.Net;
using Grpc.Core;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Without certificates, the engine of 0.6.0 calls the others at their gRPC port, in clear text.</summary>
internal static class ClearTextPeers
{
    private static readonly LinkFailure WrongPort = new(LinkFault.Untrusted, "it uses the gRPC port, without a certificate");

    /// <summary>Makes endpoints of the gRPC port refuse all callers, unless the cluster has such a server.</summary>
    public static void Guard(IEndpointConventionBuilder endpoints, Peering peering) => endpoints.Add(endpoint =>
    {
        RequestDelegate next = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => !peering.Tls.HasAuthority && peering.Older.Exist ? next(context) : RefuseAsync(context, peering.Tls);
    });

    private static Task RefuseAsync(HttpContext context, PeerTls tls)
    {
        tls.NoteRefusal(new(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort), WrongPort);
        GrpcGate.Refuse(context, StatusCode.Unauthenticated, "This server accepts other servers only with a certificate, at its peer port.");
        return Task.CompletedTask;
    }
}
