namespace StreamHouse.Rpc.Wire;

/// <summary>The request header in which a client names itself, for quotas and the audit log. The value is percent-encoded.</summary>
internal static class ClientIdHeader
{
    public const string Name = "streamhouse-client-id";
}
