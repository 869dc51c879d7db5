using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Services.Nodes;

/// <summary>Refuses requests about nodes on a server that has none.</summary>
internal static class RaftNodes
{
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: the server is not part of a Raft cluster.</exception>
    public static INodeAdmin Require(INodeAdmin? nodes) => nodes ?? throw new BrokerException(
        BrokerErrorCode.InvalidRequest,
        "This server is not part of a Raft cluster (Mode=Cluster), so it has no nodes. 'streamctl agent list' shows its servers.");
}
