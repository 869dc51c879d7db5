using System.Diagnostics;
using System.Globalization;

namespace StreamHouse.Client.Diagnostics;

/// <summary>The attributes of spans and metrics.</summary>
internal static class MessagingTags
{
    public const string Partition = "messaging.destination.partition.id";
    public const string Offset = "messaging.streamhouse.offset";
    public const string Count = "messaging.batch.message_count";
    public const string Error = "error.type";

    public static TagList Of(string operation, string topic, int? partition = null, string? group = null, Exception? error = null)
    {
        TagList tags = new()
        {
            { "messaging.system", "streamhouse" },
            { "messaging.operation.name", operation },
            { "messaging.operation.type", operation },
            { "messaging.destination.name", topic },
        };
        if (partition is { } number)
        {
            tags.Add(Partition, number.ToString(CultureInfo.InvariantCulture));
        }
        if (group is not null)
        {
            tags.Add("messaging.consumer.group.name", group);
        }
        if (error is not null)
        {
            tags.Add(Error, TypeOf(error));
        }
        return tags;
    }

    public static string? TypeOf(Exception error) => error is StreamHouseException known ? known.Code.ToString() : error.GetType().FullName;
}
