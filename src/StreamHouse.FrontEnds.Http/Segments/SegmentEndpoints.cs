using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Http.Segments;

/// <summary>A segment: a range of a partition's records, stored as a slice of an object.</summary>
/// <param name="BaseOffset">The first offset.</param>
/// <param name="EndOffset">The offset after the last record.</param>
/// <param name="Epoch">Lease epoch at the commit.</param>
/// <param name="ObjectId">The object's id.</param>
/// <param name="Key">The object's key.</param>
/// <param name="Position">Start of the slice in the object, in bytes.</param>
/// <param name="Bytes">Size of the slice, in bytes.</param>
/// <param name="Records">Number of records.</param>
/// <param name="MaxTimestamp">The largest timestamp, in milliseconds since 1970.</param>
/// <param name="UncompressedBytes">The length without compression; missing for slices of older versions.</param>
/// <param name="Codecs">The codecs of its batches: <c>none</c>, <c>gzip</c>, <c>snappy</c>, <c>lz4</c>, <c>zstd</c>.</param>
internal sealed record SegmentSummary(
    long BaseOffset, long EndOffset, long Epoch, Guid ObjectId, string Key, long Position, long Bytes, long Records, long MaxTimestamp,
    long? UncompressedBytes, IEnumerable<string>? Codecs);

/// <summary>A page of a partition's segments. The next page starts at the end offset of the last segment.</summary>
internal sealed record SegmentList(string Topic, int Partition, IReadOnlyList<SegmentSummary> Segments);

/// <summary>Endpoint that lists the segments of a partition.</summary>
internal static class SegmentEndpoints
{
    public static void MapSegments(this RouteGroupBuilder api) =>
        api.MapGet("/topics/{topic}/partitions/{partition}/segments", ListAsync).Needs(RightTo.ListObjects)
            .WithSummary("Lists a partition's segments that end after the offset 'from'.").Produces<SegmentList>();

    private static async Task<IResult> ListAsync(
        string topic, int partition, long? from, int? limit, IBroker broker, HttpApiOptions options, CancellationToken ct)
    {
        TopicPartition found = broker.RequirePartition(topic, partition);
        IReadOnlyList<SegmentRow> rows = await broker.Partitions.ListSegmentsAsync(
            found,
            Arguments.InRange(nameof(from), from, 0, 0, long.MaxValue),
            Arguments.InRange(nameof(limit), limit, 100, 1, options.SegmentsPageMax),
            ct);
        return ApiJson.Answer(new SegmentList(topic, partition, [.. rows.Select(Summarize)]));
    }

    private static SegmentSummary Summarize(SegmentRow row) => new(
        row.BaseOffset, row.EndOffset, row.Epoch, row.ObjectId, row.Key, row.Position, row.Length, row.Records, row.MaxTimestamp,
        row.Compression?.UncompressedLength, row.Compression?.Names);
}
