namespace StreamHouse.Contracts.Groups;

/// <summary>Marks the groups whose members are the instances of a user's service. They read no records, and their metadata has an address.</summary>
public static class ServiceProtocol
{
    /// <summary>The protocol type of such a group.</summary>
    public const string ProtocolType = "streamhouse-service";
}
