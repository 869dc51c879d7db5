using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts.Mirrors;

/// <summary>
/// Mirrors, and the links of active-active topics. Any server can answer. Topics are named as in this cluster. See docs/internals/regions.md.
/// </summary>
/// <remarks>
/// A topic that is no mirror gets <see cref="BrokerErrorCode.UnknownMirror"/>. A call that needs the source gets <see cref="BrokerErrorCode.LinkFailed"/>
/// if the source is away or refuses. A call that does not fit the mirror's state gets <see cref="BrokerErrorCode.InvalidRequest"/>.
/// </remarks>
public interface IMirrors
{
    /// <summary>Describes everything, or one topic. Never asks a source.</summary>
    /// <param name="topic">A mirror or an active-active topic. Null for all.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<MirrorsInfo> DescribeAsync(string? topic, CancellationToken ct);

    /// <summary>Creates a mirror, or a pattern with its first mirrors. A pattern leaves out the names that exist here.</summary>
    Task<IReadOnlyList<MirrorInfo>> CreateAsync(MirrorRequest request, CancellationToken ct);

    /// <summary>Throws if <see cref="CreateAsync"/> would reject the request. It asks the source, and changes nothing.</summary>
    Task CheckAsync(MirrorRequest request, CancellationToken ct);

    /// <summary>Lists the patterns with their options.</summary>
    Task<IReadOnlyList<MirrorRequest>> ListPatternsAsync(CancellationToken ct);

    /// <summary>Stops copying records, settings and group offsets.</summary>
    Task<MirrorInfo> PauseAsync(string topic, CancellationToken ct);

    /// <summary>Ends a pause, and lets failed partitions try again.</summary>
    Task<MirrorInfo> ResumeAsync(string topic, CancellationToken ct);

    /// <summary>Limits the bytes that a mirror copies per second. 0 ends the limit.</summary>
    Task<MirrorInfo> LimitAsync(string topic, long bytesPerSecond, CancellationToken ct);

    /// <summary>
    /// Begins or cancels a promotion, and returns at once. The servers carry it on without the caller. It is done when the state is
    /// <see cref="MirroringState.Promoted"/>. Repeating the call is safe.
    /// </summary>
    Task<MirrorInfo> PromoteAsync(string topic, Promotion promotion, CancellationToken ct);

    /// <summary>Keeps the copy as a branch, and copies the source again into a new topic with the same name.</summary>
    /// <param name="topic">The mirror.</param>
    /// <param name="prepareBranch">See <see cref="Recovery.BranchRequest.Prepare"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<MirrorRestartInfo> ResetAsync(string topic, Func<TopicDescription, Task> prepareBranch, CancellationToken ct);

    /// <summary>Seals a topic, and makes it a mirror of the topic that was promoted from it. It can take 30 s. Repeating the call is safe.</summary>
    /// <param name="request">The link, and the topic's names. It must have no pattern.</param>
    /// <param name="prepareBranch">See <see cref="Recovery.BranchRequest.Prepare"/>.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<MirrorRestartInfo> FailBackAsync(MirrorRequest request, Func<TopicDescription, Task> prepareBranch, CancellationToken ct);

    /// <summary>Deletes a mirror with its topic. A promoted topic stays, and only its link to the source ends.</summary>
    /// <returns>Whether the topic was deleted.</returns>
    Task<bool> DeleteAsync(string topic, CancellationToken ct);

    /// <summary>Deletes a pattern. Its mirrors stay.</summary>
    Task DeletePatternAsync(string link, string pattern, CancellationToken ct);

    /// <summary>Returns the <see cref="LinkFacts"/> of a topic, which Kafka's DescribeConfigs adds as read-only settings. Most topics have none.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isForLink">Whether a link asks. Other clients do not get the starts of servers.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<IReadOnlyDictionary<string, string>> ReadFactsAsync(TopicDescription topic, bool isForLink, CancellationToken ct);

    /// <summary>Reads all ACLs of a link's source. Null if the source has no authorizer, or lacks the API.</summary>
    Task<IReadOnlyList<SourceAcl>?> ReadSourceAclsAsync(string link, CancellationToken ct);
}

/// <summary>What a request does about a promotion.</summary>
public enum Promotion
{
    /// <summary>Seals the source, and waits for its last records.</summary>
    Planned,

    /// <summary>Needs no source, and may lose records.</summary>
    Forced,

    /// <summary>Ends a planned promotion that still waits, and removes the seal.</summary>
    Cancel,
}

/// <summary>An ACL of a source. The numbers are the codes of Kafka's protocol.</summary>
public sealed record SourceAcl(int ResourceType, string ResourceName, int PatternType, string Principal, string Host, int Operation, int Permission);
