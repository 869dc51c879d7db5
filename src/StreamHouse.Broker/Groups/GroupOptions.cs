using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Groups;

/// <summary>Limits and timeouts of consumer groups.</summary>
public sealed record GroupOptions : IValidatableObject
{
    /// <summary>
    /// How long the first generation of a group waits for more members. Each join restarts the wait; it never exceeds the rebalance timeout. Members
    /// of one deployment start within milliseconds of each other, and a lone consumer should not notice the delay. 0 to 1 minute.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:01:00")]
    public TimeSpan InitialRebalanceDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The shortest session timeout a member may request. More than 0.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "01:00:00")]
    public TimeSpan SessionTimeoutMin { get; init; } = TimeSpan.FromSeconds(6);

    /// <summary>The longest session timeout a member may request.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "1.00:00:00")]
    public TimeSpan SessionTimeoutMax { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>How often members of the consumer protocol (KIP-848) send heartbeats. They learn of a new assignment with the next one.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "01:00:00")]
    public TimeSpan ConsumerHeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>A member of the consumer protocol is removed after this time without a heartbeat. At least twice the heartbeat interval.</summary>
    [Range(typeof(TimeSpan), "00:00:00.002", "1.00:00:00")]
    public TimeSpan ConsumerSessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    /// <summary>Members per group: 1 to 100,000. A group also keeps up to this many pending member ids, the newest.</summary>
    [Range(1, 100_000)]
    public int MembersMax { get; init; } = 2000;

    /// <summary>
    /// Groups on the whole server that clients join: 1 to 1,000,000. Groups without members make room for others. Joins to further groups are refused.
    /// </summary>
    [Range(1, 1_000_000)]
    public int GroupsMax { get; init; } = 20_000;

    /// <summary>
    /// Memory for the members of all groups with their subscriptions and assignments, in bytes. Joins and assignments that do not fit are refused. 64
    /// KiB to 16 GiB.
    /// </summary>
    [Range(typeof(long), "65536", "17179869184")]
    public long MemoryBytesMax { get; init; } = 64L << 20;

    /// <summary>The longest metadata text of a committed offset, in characters: 0 to 1,048,576.</summary>
    [Range(0, 1 << 20)]
    public int OffsetMetadataLengthMax { get; init; } = 4096;

    /// <summary>Offsets of all groups that are accepted but not yet stored. Above this, commits are refused as overload. 1 to 10,000,000.</summary>
    [Range(1, 10_000_000)]
    public int PendingOffsetsMax { get; init; } = 100_000;

    /// <summary>
    /// How long committed offsets are kept after the group has lost its last member and made its last commit. In a stable group of consumers it also
    /// applies to topics that no member subscribes to, counted from their last commit. From 7 days on, a longer retention of the topic
    /// extends it, up to a year. More than 0.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "36500.00:00:00")]
    public TimeSpan OffsetsRetention { get; init; } = OffsetsRetentionDefault;

    internal static TimeSpan OffsetsRetentionDefault => TimeSpan.FromDays(7);

    /// <summary>How often the server looks for expired offsets. Each pause is 75 % to 125 % of this. More than 0.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "1.00:00:00")]
    public TimeSpan OffsetsCheckInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ConsumerSessionTimeout < 2 * ConsumerHeartbeatInterval)
        {
            yield return new ValidationResult(
                "Groups:ConsumerSessionTimeout must be at least twice Groups:ConsumerHeartbeatInterval. Otherwise healthy members are removed.",
                [nameof(ConsumerSessionTimeout)]);
        }
    }
}
