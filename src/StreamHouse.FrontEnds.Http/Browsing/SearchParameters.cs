using System.Globalization;
using Microsoft.AspNetCore.Mvc;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Rpc.V1;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>The query parameters of a search.</summary>
internal sealed record SearchParameters(
    [FromQuery(Name = "partitions")] string? Partitions, [FromQuery(Name = "order")] string? Order, [FromQuery(Name = "offset")] long? Offset,
    [FromQuery(Name = "since")] string? Since, [FromQuery(Name = "until")] string? Until, [FromQuery(Name = "key")] string? Key,
    [FromQuery(Name = "header")] string? Header, [FromQuery(Name = "text")] string? Text, [FromQuery(Name = "path")] string? Path,
    [FromQuery(Name = "regex")] string? Regex, [FromQuery(Name = "decoding")] string? Decoding, [FromQuery(Name = "limit")] int? Limit,
    [FromQuery(Name = "bytesMax")] int? BytesMax, [FromQuery(Name = "cursor")] string? Cursor)
{
    public static ShownDecoding ParseDecoding(string? decoding) => decoding switch
    {
        null or "auto" => ShownDecoding.Unspecified,
        "none" => ShownDecoding.None,
        "messagepack" => ShownDecoding.MessagePack,
        _ => throw Arguments.Invalid($"'decoding' is '{decoding}'. It must be auto, none or messagepack."),
    };

    public SearchRecordsRequest ToRequest(string topic)
    {
        SearchRecordsRequest request = new()
        {
            Topic = topic,
            Partitions = { Partitions?.Split(',').Select(ParsePartition) ?? [] },
            Order = Order switch
            {
                null or "newest" => SearchOrder.Unspecified,
                "oldest" => SearchOrder.Oldest,
                "live" => SearchOrder.Live,
                _ => throw Arguments.Invalid($"'order' is '{Order}'. It must be newest, oldest or live."),
            },
            Conditions =
                new SearchConditions { Key = Key ?? "", Header = Header ?? "", Text = Text ?? "", JsonPath = Path ?? "", Regex = Regex ?? "" },
            Decoding = ParseDecoding(Decoding), Limit = Limit ?? 0, BytesMax = BytesMax ?? 0, Cursor = Cursor ?? "",
        };
        if (Offset is { } offset)
        {
            request.Offset = offset;
        }
        if (Since is not null)
        {
            request.SinceMs = Arguments.TimestampMs("since", Since);
        }
        if (Until is not null)
        {
            request.UntilMs = Arguments.TimestampMs("until", Until);
        }
        return request;
    }

    private static int ParsePartition(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out int partition)
        ? partition : throw Arguments.Invalid($"'partitions' contains '{text}'. It must be numbers with commas between them.");
}
