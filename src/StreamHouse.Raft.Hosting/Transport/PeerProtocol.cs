using System.Buffers;
using System.Globalization;
using Grpc.Core;
using StreamHouse.Raft.Hosting.Identity;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The two streams to a peer. Each has its own connection, so that data never delays votes.</summary>
internal enum Lane
{
    Control,
    Bulk,
}

/// <summary>The gRPC methods between nodes. The greeting travels in the headers. The only response is an empty message that accepts it.</summary>
internal static class PeerProtocol
{
    /// <summary>A lane drops messages while this much waits in its queue. Raft sends them again.</summary>
    public const int QueueBytesMax = 8 << 20;

    public const string Service = "streamhouse.raft.v1.Peer";

    // A received frame is in a pooled array. The receiver returns it.
    private static readonly Marshaller<Frame> Frames = new(
        (frame, context) =>
        {
            context.SetPayloadLength(frame.Bytes.Count);
            context.GetBufferWriter().Write(frame.Bytes);
            context.Complete();
        },
        context =>
        {
            byte[] bytes = ArrayPool<byte>.Shared.Rent(context.PayloadLength);
            context.PayloadAsReadOnlySequence().CopyTo(bytes);
            return new(new(bytes, 0, context.PayloadLength));
        });

    /// <summary>A queue takes one more message while it is below its limit. An append has at most 1 MiB, unless it has a single entry.</summary>
    public static int FrameBytesMax(int itemBytesMax) => QueueBytesMax + itemBytesMax + (2 << 20);

    public static Method<Frame, Frame> MethodOf(Lane lane, string service = Service) =>
        new(MethodType.DuplexStreaming, service, lane.ToString(), Frames, Frames);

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

/// <summary>One gRPC message: the encoded messages of many groups.</summary>
internal sealed record Frame(ArraySegment<byte> Bytes);
