namespace StreamHouse.Services.Security.Rules;

/// <summary>What the files of one name have declared to <c>apply</c>. A claim is a short hash that stands for one thing, such as a topic.</summary>
/// <param name="Name">The file's name.</param>
/// <param name="AgentGroup">The group of the servers that have applied it.</param>
/// <param name="IsOfStart">Whether servers apply it at their start. What clients send under the same name has a document of its own.</param>
internal sealed record AppliedFile(string Name, string AgentGroup, bool IsOfStart)
{
    /// <summary>The claims of the newest version.</summary>
    public IReadOnlyList<string> Declared { get; init; } = [];

    /// <summary>The other claims that are not pruned yet, newest first.</summary>
    public IReadOnlyList<string> Dropped { get; init; } = [];

    /// <summary>The hashes of the last texts, newest first.</summary>
    public IReadOnlyList<string> Versions { get; init; } = [];

    /// <summary>The servers that have started with the file, newest first.</summary>
    public IReadOnlyList<FileStart> Starts { get; init; } = [];

    public DateTimeOffset ChangedAt { get; init; }
}

/// <summary>The version of a file with which a server has last started.</summary>
internal sealed record FileStart(int NodeId, string Version);
