using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>Converts consistency levels from the wire.</summary>
internal static class ConsistencyLevels
{
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/> for an unknown level. A weaker level must not replace it.
    /// </exception>
    public static ReadConsistency FromWire(Rpc.V1.ReadConsistency consistency) => consistency switch
    {
        Rpc.V1.ReadConsistency.Strong => ReadConsistency.Strong,
        Rpc.V1.ReadConsistency.Linearizable => ReadConsistency.Linearizable,
        _ => throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"This server does not know the value {(int)consistency} of consistency."),
    };
}
