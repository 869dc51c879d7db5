namespace StreamHouse.Storage.Files;

/// <summary>Tells the data folder of a Raft cluster's node from that of a single server.</summary>
internal static class ClusterFolder
{
    public const string RecordName = "node.json";

    public const string LogName = "raft";

    public static bool Is(string folder) => File.Exists(Path.Combine(folder, RecordName)) || Directory.Exists(Path.Combine(folder, LogName));
}
