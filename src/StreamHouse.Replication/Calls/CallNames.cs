namespace StreamHouse.Replication.Calls;

/// <summary>The calls between nodes. The names are part of the wire format.</summary>
internal static class CallNames
{
    /// <summary>Exchanges cards. It is the only call that works between clusters and generations.</summary>
    public const string Hello = "hello";

    // To the leader.
    public const string Read = "read";
    public const string Write = "write";
    public const string Enter = "enter";
    public const string Report = "report";
    public const string List = "list";
    public const string Leave = "leave";
    public const string Keep = "keep";

    // To a seated node.
    public const string OpenImage = "open-image";
    public const string ReadImage = "read-image";

    // To a node with copies.
    public const string StoreCopy = "store-copy";
    public const string BuildCopy = "build-copy";
    public const string ReadCopy = "read-copy";
    public const string CheckCopy = "check-copy";
    public const string FetchCopy = "fetch-copy";

    /// <summary>Only the holders of a fleet take this call, because their copies have no rows.</summary>
    public const string DeleteCopy = "delete-copy";
}
