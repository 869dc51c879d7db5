using System.Globalization;

namespace StreamHouse.Client.Topics;

/// <summary>How far the last split of a topic is, for streamctl and the console.</summary>
/// <param name="Children">The number of partitions that the split has added.</param>
/// <param name="OpenChildren">How many of them take records.</param>
internal sealed record SplitProgress(int Children, int OpenChildren)
{
    public bool IsRunning => OpenChildren < Children;

    /// <summary>Returns null if the topic was never split.</summary>
    public static SplitProgress? Of(TopicInfo topic) => topic.Children is [.., var last] && last.Partition - last.Parent is var added
        ? new(added, added - topic.Children.Count(child => child.SplitOffset is null))
        : null;

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{OpenChildren:N0} of {Children:N0} new {(Children == 1 ? "partition" : "partitions")} open");
}
