namespace StreamHouse.Rpc.Wire;

/// <summary>The request header in which a client names its zone. The value is percent-encoded.</summary>
internal static class ZoneHeader
{
    public const string Name = "streamhouse-zone";
}
