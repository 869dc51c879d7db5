namespace StreamHouse.Replication;

/// <summary>A node cannot take part in its cluster. The message says what the operator can do.</summary>
internal sealed class NodeRefusedException(NodeRefusal reason, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The advice for a folder whose identity or replica must not be used again.</summary>
    public const string StartAnew = "To let this machine join as a new node, empty its data folder except for 'objects', and start it again.";

    /// <summary>The advice for a damaged folder whose metadata no other node has.</summary>
    public const string RecoverAlone =
        "This node is the only voter, so do not empty its folder. Copy the folder, and run 'streamhouse --recover' with the same settings.";

    /// <summary>The advice for a folder that has what the other nodes have lost.</summary>
    public const string ChooseHistory =
        "To go on with this folder's history, stop all nodes, empty the others except for 'objects', and run 'streamhouse --recover' here. "
        + "That drops what the others have written since. To accept the loss instead, empty this data folder except for 'objects', and start it again.";

    public NodeRefusal Reason => reason;
}

/// <summary>Why a node cannot take part.</summary>
internal enum NodeRefusal
{
    /// <summary>Its settings do not fit those of the others.</summary>
    Settings,

    /// <summary>Its folder is damaged, copied, removed, or of another cluster.</summary>
    Folder,

    /// <summary>The cluster was recovered. The next start continues in the new generation.</summary>
    Recovered,
}

/// <summary>Another node has not answered, or cannot answer now.</summary>
internal sealed class NodeUnavailableException(string message, Exception? inner = null) : IOException(message, inner)
{
    /// <summary>Whether the call has certainly had no effect.</summary>
    public bool HadNoEffect { get; init; }

    /// <summary>Whether the other node does not accept this node's secret.</summary>
    public bool IsSecretWrong { get; init; }

    /// <summary>The answer of a node that does not lead, or no longer does.</summary>
    public static NodeUnavailableException NotLeader() => new("The node does not lead the metadata now.") { HadNoEffect = true };
}
