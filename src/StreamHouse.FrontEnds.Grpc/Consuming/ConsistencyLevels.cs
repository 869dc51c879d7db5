using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.FrontEnds.Grpc.Consuming;

/// <summary>Converts consistency levels from and to the wire.</summary>
internal static class ConsistencyLevels
{
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/> for an unknown level. A weaker level must not replace it.
    /// </exception>
    public static ReadConsistency FromWire(Rpc.V1.ReadConsistency consistency) => consistency switch
    {
        Rpc.V1.ReadConsistency.Strong => ReadConsistency.Strong,
        Rpc.V1.ReadConsistency.Linearizable => ReadConsistency.Linearizable,
        Rpc.V1.ReadConsistency.Eventual => ReadConsistency.Eventual,
        _ => throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"This server does not know the value {(int)consistency} of consistency."),
    };

    public static Rpc.V1.ReadConsistency ToWire(ReadConsistency consistency) => consistency switch
    {
        ReadConsistency.Strong => Rpc.V1.ReadConsistency.Strong,
        ReadConsistency.Linearizable => Rpc.V1.ReadConsistency.Linearizable,
        _ => Rpc.V1.ReadConsistency.Eventual,
    };
}
