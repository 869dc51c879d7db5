using System.Text.Json;
using StreamHouse.Kafka;
using StreamHouse.PlainText;

namespace StreamHouse.Links.Connections;

/// <summary>Puts the errors and texts of a source into words.</summary>
internal static class SourceErrors
{
    private const int QuoteCharsMax = 200;

    /// <summary>Whether another broker, or the same one a little later, may answer.</summary>
    public static bool IsPassing(KafkaErrorCode error) => error is KafkaErrorCode.NotCoordinator or KafkaErrorCode.CoordinatorNotAvailable
        or KafkaErrorCode.CoordinatorLoadInProgress or KafkaErrorCode.NotLeaderOrFollower or KafkaErrorCode.LeaderNotAvailable
        or KafkaErrorCode.FencedLeaderEpoch or KafkaErrorCode.UnknownLeaderEpoch or KafkaErrorCode.OffsetNotAvailable;

    /// <summary>Returns a sentence with Kafka's name of the error.</summary>
    public static string Explain(KafkaErrorCode error)
    {
        string reason = error switch
        {
            KafkaErrorCode.OffsetOutOfRange => "The offset is not in the source's log",
            KafkaErrorCode.UnknownTopicOrPartition or KafkaErrorCode.UnknownTopicId => "The source has no such topic or partition",
            KafkaErrorCode.LeaderNotAvailable => "The partition has no leader at the source",
            KafkaErrorCode.NotLeaderOrFollower or KafkaErrorCode.FencedLeaderEpoch or KafkaErrorCode.UnknownLeaderEpoch =>
                "The partition's leader at the source has changed",
            KafkaErrorCode.TopicAuthorizationFailed => "The link's user lacks a right on the topic at the source",
            KafkaErrorCode.GroupAuthorizationFailed => "The link's user lacks a right on the group at the source",
            KafkaErrorCode.ClusterAuthorizationFailed => "The link's user lacks a right on the source's cluster",
            KafkaErrorCode.NotCoordinator or KafkaErrorCode.CoordinatorNotAvailable or KafkaErrorCode.CoordinatorLoadInProgress =>
                "The group's coordinator at the source is not ready",
            _ => "The source refuses",
        };
        return $"{reason} ({(Enum.IsDefined(error) ? JsonNamingPolicy.SnakeCaseUpper.ConvertName(error.ToString()) : $"error {(short)error}")}).";
    }

    /// <summary>Cuts a text of the source, and escapes its control characters.</summary>
    public static string Quote(string text)
    {
        string shown = ForeignText.Printable(text[..Math.Min(text.Length, QuoteCharsMax + 1)]);
        return shown.Length <= QuoteCharsMax ? shown : $"{shown.AsSpan(0, QuoteCharsMax - (char.IsLowSurrogate(shown[QuoteCharsMax]) ? 1 : 0))}…";
    }
}
