using System.Globalization;
using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.V1;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Serves the segment methods of <c>streamhouse.v1.AdminService</c>.</summary>
internal sealed class SegmentService(IBroker broker)
{
    private const int ObjectPartBytes = 1024 * 1024;

    public async Task<ListSegmentsResponse> ListSegmentsAsync(ListSegmentsRequest request, CancellationToken ct)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        int size = AdminService.PageSize(request.PageSize);
        (int partition, long offset) = request.PageToken.Length == 0
            ? (request.HasPartition ? request.Partition : 0, request.FromOffset)
            : ParseToken(request.PageToken, topic);
        int last = request.HasPartition ? partition : topic.Partitions - 1;
        ListSegmentsResponse response = new();
        for (; partition <= last; partition++, offset = request.FromOffset)
        {
            int room = size - response.Segments.Count;
            IReadOnlyList<SegmentRow> rows = await broker.Partitions.ListSegmentsAsync(
                new TopicPartition(topic.Id, partition), offset, room + 1, ct);
            response.Segments.AddRange(rows.Take(room).Select(AdminMessages.Of));
            if (rows.Count > room)
            {
                response.NextPageToken = string.Create(CultureInfo.InvariantCulture, $"{partition}:{rows[room].BaseOffset}:{topic.Id.Value:N}");
                break;
            }
        }
        return response;
    }

    public async Task<ReadObjectResponse> ReadObjectAsync(ReadObjectRequest request, CancellationToken ct)
    {
        if (request.Position < 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"position is {request.Position}; it must not be negative.");
        }
        byte[] part = new byte[ObjectPartBytes];
        int read = await broker.Partitions.ReadObjectAsync(request.Key, request.Position, part, ct);
        return new ReadObjectResponse { Data = UnsafeByteOperations.UnsafeWrap(part.AsMemory(0, read)) };
    }

    private static (int Partition, long Offset) ParseToken(string token, TopicDescription topic) =>
        token.Split(':') is [string partitionText, string offsetText, string topicId]
        && topicId == topic.Id.Value.ToString("N")
        && int.TryParse(partitionText, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(offsetText, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? (partition, offset)
            : throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                $"page_token '{token}' is invalid, or its topic was deleted. Use the next_page_token of the previous response, or begin again.");
}
