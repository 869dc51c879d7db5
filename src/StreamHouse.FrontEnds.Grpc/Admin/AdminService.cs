using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Settings;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Serves <c>streamhouse.v1.AdminService</c>.</summary>
internal sealed class AdminService(IBroker broker, ServerIdentity identity, TimeProvider clock) : Rpc.V1.AdminService.AdminServiceBase
{
    private const int PageDefault = 100;
    private const int PageMax = 1000;

    private readonly OffsetService _offsets = new(broker);
    private readonly SegmentService _segments = new(broker);
    private readonly StatusService _status = new(broker, identity, clock);

    /// <summary>Returns the page size for a request: at most 1,000, and the default for 0.</summary>
    /// <exception cref="BrokerException">The size is negative.</exception>
    public static int PageSize(int asked) => asked switch
    {
        < 0 => throw new BrokerException(BrokerErrorCode.InvalidRequest, $"page_size is {asked}; it must not be negative."),
        0 => PageDefault,
        _ => Math.Min(asked, PageMax),
    };

    public override async Task<CreateTopicResponse> CreateTopic(CreateTopicRequest request, ServerCallContext context)
    {
        var config = TopicConfig.Parse(request.Configs.ToDictionary(c => c.Key, c => TopicValues.ToStored(c.Key, c.Value)));
        Durability? durability = AdminMessages.DurabilityOf(request.Durability);
        int? partitions = request.Partitions switch
        {
            < 0 => throw new BrokerException(BrokerErrorCode.InvalidPartitions, $"partitions is {request.Partitions}; it must not be negative."),
            0 => null,
            _ => request.Partitions,
        };
        await broker.ReadTopicsAsync();
        CreatedTopic created = await Changes(context).CreateTopicWithFactorAsync(
            request.Name, partitions, durability, config, request.HasReplicationFactor ? request.ReplicationFactor : null, request.ValidateOnly,
            context.CancellationToken);
        return new CreateTopicResponse { Topic = Describe(context, created.Topic, created.Factor) };
    }

    public override async Task<GetTopicResponse> GetTopic(GetTopicRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic, request.TopicId);
        IClusterView? cluster = await broker.Cluster.ReadAsync();
        GetTopicResponse response = new() { Topic = Describe(context, topic), Partitioner = topic.Config[TopicConfig.PartitionerName] };
        if (context.Caller().May(Right.DescribeTopicSettings, topic.Name))
        {
            response.EffectiveConfigs.Add(topic.Config.Effective().ToDictionary());
            response.UnusedConfigs.AddRange(TopicSettings.UnusedIn(topic));
        }
        string self = broker.Server.Incarnation.ToString("D");
        foreach (PartitionStatus partition in await broker.Partitions.ReadAsync(topic.Id, context.CancellationToken, needsOffsets: false))
        {
            response.Partitions.Add(cluster is null ? AdminMessages.OfLoneServer(partition, self, identity.Name)
                : cluster.LeaderOf(partition.Partition).Node is { } leader ? AdminMessages.Of(
                    partition, leader.AgentId, broker.Server.ForwardsAll ? "" : leader.Session.Endpoints[BoundListener.Grpc], leader.Session.Zone)
                : AdminMessages.Of(partition, "", ""));
        }
        return response;
    }

    public override Task<ListTopicsResponse> ListTopics(ListTopicsRequest request, ServerCallContext context)
    {
        int size = PageSize(request.PageSize);
        List<TopicDescription> page = [.. broker.Topics.List()
            .Where(t => t.Name.StartsWith(request.Prefix, StringComparison.Ordinal) && string.CompareOrdinal(t.Name, request.PageToken) > 0)
            .Where(t => context.Caller().May(Right.DescribeTopic, t.Name))
            .OrderBy(t => t.Name, StringComparer.Ordinal)
            .Take(size + 1)];
        ListTopicsResponse response = new();
        response.Topics.AddRange(page.Take(size).Select(topic => Describe(context, topic)));
        if (page.Count > size)
        {
            response.NextPageToken = page[size - 1].Name;
        }
        return Task.FromResult(response);
    }

    public override async Task<AlterTopicResponse> AlterTopic(AlterTopicRequest request, ServerCallContext context)
    {
        TopicDescription topic = await broker.RequireAsync(request.Topic);
        if (request.Partitions < 0)
        {
            throw new BrokerException(BrokerErrorCode.InvalidPartitions, $"partitions is {request.Partitions}; it must not be negative.");
        }
        TopicConfigChange[] changes =
        [
            .. request.ResetConfigs.Select(static name => new TopicConfigChange(name, TopicConfigOperation.Reset)),
            .. request.SetConfigs.Select(static c => new TopicConfigChange(c.Key, TopicConfigOperation.Set, TopicValues.ToStored(c.Key, c.Value))),
        ];
        topic = await Changes(context).AlterTopicAsync(
            topic, request.Partitions == 0 ? null : request.Partitions, changes, context.CancellationToken);
        return new AlterTopicResponse { Topic = Describe(context, topic) };
    }

    public override async Task<DeleteTopicResponse> DeleteTopic(DeleteTopicRequest request, ServerCallContext context)
    {
        TopicDescription topic = AgreedLoss.CheckTopic(request.TopicId, await broker.RequireAsync(request.Topic));
        await Changes(context).DeleteTopicAsync(topic, request.HasRecordsMax ? request.RecordsMax : null, context.CancellationToken);
        return new DeleteTopicResponse();
    }

    public override async Task<DeleteRecordsResponse> DeleteRecords(DeleteRecordsRequest request, ServerCallContext context)
    {
        TopicDescription topic = AgreedLoss.CheckTopic(request.TopicId, await broker.RequireAsync(request.Topic));
        // Start all partitions before waiting: records that are not yet in objects are uploaded first, and one upload can serve all partitions.
        Task<long>[] deletions = [.. request.Partitions.Select(
            partition => Changes(context).DeleteRecordsAsync(topic, partition.Partition_, partition.BeforeOffset, context.CancellationToken))];
        DeleteRecordsResponse response = new();
        for (int i = 0; i < deletions.Length; i++)
        {
            DeleteRecordsResponse.Types.Partition partition = new() { Partition_ = request.Partitions[i].Partition_, LogStartOffset = -1 };
            try
            {
                partition.LogStartOffset = await deletions[i];
            }
            catch (BrokerException e)
            {
                partition.Error = BrokerErrors.Detail(broker, e.Code, e.Message, topic.Name, partition.Partition_);
            }
            response.Partitions.Add(partition);
        }
        return response;
    }

    public override Task<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, ServerCallContext context) =>
        _offsets.ListOffsetsAsync(request, context.CancellationToken);

    public override Task<CommitGroupOffsetsResponse> CommitGroupOffsets(CommitGroupOffsetsRequest request, ServerCallContext context) =>
        _offsets.CommitAsync(request, context.Caller(), context.CancellationToken);

    public override Task<FetchGroupOffsetsResponse> FetchGroupOffsets(FetchGroupOffsetsRequest request, ServerCallContext context) =>
        _offsets.FetchAsync(request, context.Caller(), context.CancellationToken);

    public override Task<ListSegmentsResponse> ListSegments(ListSegmentsRequest request, ServerCallContext context) =>
        _segments.ListSegmentsAsync(request, context.CancellationToken);

    public override Task<ReadObjectResponse> ReadObject(ReadObjectRequest request, ServerCallContext context) =>
        _segments.ReadObjectAsync(request, context.CancellationToken);

    public override Task<GetStatusResponse> GetStatus(GetStatusRequest request, ServerCallContext context) =>
        _status.GetStatusAsync(request, context.Caller(), context.CancellationToken);

    public override async Task<GetCostResponse> GetCost(GetCostRequest request, ServerCallContext context) => AnswerMessages.ToMessage(
        await broker.MeasureCostAsync(request.HasHours ? request.Hours : null, request.HasTopic ? request.Topic : null, context.CancellationToken));

    private Topic Describe(ServerCallContext context, TopicDescription topic, int? factor = null) => AdminMessages.Of(
        context.Caller().May(Right.DescribeTopicSettings, topic.Name) ? topic : topic with { Config = TopicConfig.Default },
        factor ?? broker.FactorOf(topic));

    private CheckedBroker Changes(ServerCallContext context) => new(broker, context.Caller());
}
