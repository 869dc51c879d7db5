using System.Globalization;
using Grpc.Core;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>The gRPC methods between nodes. The greeting travels in the headers. The only response is an empty message that accepts it.</summary>
internal static class PeerProtocol
{
    public const string Service = "streamhouse.raft.v1.Peer";

    /// <param name="lane">The lane.</param>
    /// <param name="service">The name of the gRPC service.</param>
    /// <param name="rent">See <see cref="Frame.Read"/>.</param>
    public static Method<Frame, Frame> MethodOf(Lane lane, string service, Func<int, Memory<byte>?>? rent = null)
    {
        Marshaller<Frame> frames = new(static (frame, context) => frame.Write(context), context => Frame.Read(context, rent));
        return new(MethodType.DuplexStreaming, service, lane.ToString(), frames, frames);
    }

    public static Metadata ToHeaders(Greeting greeting) => new()
    {
        { "raft-cluster", greeting.Cluster },
        { "raft-from", greeting.From.Value.ToString(CultureInfo.InvariantCulture) },
        { "raft-to", greeting.To.Value.ToString(CultureInfo.InvariantCulture) },
        { "raft-disk", greeting.Disk.ToString() },
    };

    public static Greeting? FromHeaders(Metadata headers) =>
        headers.GetValue("raft-cluster") is { } cluster
        && int.TryParse(headers.GetValue("raft-from"), CultureInfo.InvariantCulture, out int from)
        && int.TryParse(headers.GetValue("raft-to"), CultureInfo.InvariantCulture, out int to)
        && Guid.TryParse(headers.GetValue("raft-disk"), out Guid disk)
            ? new(cluster, new NodeId(from), new NodeId(to), disk)
            : null;

    public static Status ToStatus(Refusal refusal) => new(refusal.IsWiped ? StatusCode.AlreadyExists : StatusCode.PermissionDenied, refusal.Reason);

    public static Refusal? FromStatus(Status status) =>
        status.StatusCode is StatusCode.AlreadyExists or StatusCode.PermissionDenied or StatusCode.InvalidArgument or StatusCode.ResourceExhausted
            or StatusCode.Unimplemented
            ? new(status.Detail, status.StatusCode == StatusCode.AlreadyExists)
            : null;
}
