using System.Globalization;
using Microsoft.AspNetCore.Mvc;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Rpc.V1;

namespace StreamHouse.FrontEnds.Http.Browsing;

/// <summary>The query parameters of a search. The generator of the routes cannot pass nullable strings to a constructor.</summary>
internal sealed class SearchParameters
{
    [FromQuery(Name = "partitions")]
    public string? Partitions { get; init; }

    [FromQuery(Name = "order")]
    public string? Order { get; init; }

    [FromQuery(Name = "offset")]
    public long? Offset { get; init; }

    [FromQuery(Name = "since")]
    public string? Since { get; init; }

    [FromQuery(Name = "until")]
    public string? Until { get; init; }

    [FromQuery(Name = "key")]
    public string? Key { get; init; }

    [FromQuery(Name = "header")]
    public string? Header { get; init; }

    [FromQuery(Name = "text")]
    public string? Text { get; init; }

    [FromQuery(Name = "path")]
    public string? Path { get; init; }

    [FromQuery(Name = "regex")]
    public string? Regex { get; init; }

    [FromQuery(Name = "exactKey")]
    public bool? ExactKey { get; init; }

    [FromQuery(Name = "ignoreCase")]
    public bool? IgnoreCase { get; init; }

    [FromQuery(Name = "decoding")]
    public string? Decoding { get; init; }

    [FromQuery(Name = "limit")]
    public int? Limit { get; init; }

    [FromQuery(Name = "bytesMax")]
    public int? BytesMax { get; init; }

    [FromQuery(Name = "cursor")]
    public string? Cursor { get; init; }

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
        (request.Conditions.ExactKey, request.Conditions.IgnoreCase) = (ExactKey ?? false, IgnoreCase ?? false);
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
