using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Broker;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Rpc.V1;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Network;
using TopicDescription = StreamHouse.Contracts.Topics.TopicDescription;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Simulation.Actors;

/// <summary>
/// The part of the .NET client's transport that its producer needs, over the simulated network. Batches are sent and answered in order. If one gets
/// no response, all batches in flight on that connection fail, and the next batch uses a new connection. Batches that were sent before may still
/// arrive.
/// </summary>
internal sealed class SimClientTransport(SimWorld world, SimProcess process) : IClientTransport
{
    private readonly ClientLink _link = new(world, process);
    private Stream? _stream;

    /// <inheritdoc/>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        Task<IMessage> call = _link.Connection.CallAsync(b => AnswerAsync(b, request), timeout);
        try
        {
            return (TResponse)await Cancellable.WaitAsync(call, ct);
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            throw Failure(e);
        }
    }

    /// <inheritdoc/>
    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call)
    {
        SimConnection connection = _link.Connection;
        if (_stream is not { IsOver: false } stream || stream.Connection != connection)
        {
            _stream = stream = new Stream(connection);
        }
        (string topic, int partition, TimeSpan timeout) = (call.Topic, call.Partition, call.Timeout);
        byte[] batch = call.Batch.ToArray();
        Task<(AppendResult, int)> append = connection.CallAsync(b => AppendAsync(b, topic, partition, batch), timeout);
        Task<ProduceOutcome> outcome = OutcomeAsync(stream, stream.Last, append);
        stream.Last = outcome;
        return outcome;
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => throw new NotSupportedException();

    public IDeliveryStream Subscribe(SubscribeRequest request) => throw new NotSupportedException("Only producers run over this.");

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static async Task<ProduceOutcome> OutcomeAsync(Stream stream, Task before, Task<(AppendResult, int)> append)
    {
        await before;
        if (stream.IsOver)
        {
            return new ProduceOutcome(Broken("The connection broke."));
        }
        try
        {
            (AppendResult result, int splitPartitions) = await append;
            return result.Error == BrokerErrorCode.None
                ? new ProduceOutcome(null, result.BaseOffset) { SplitPartitions = splitPartitions }
                : new ProduceOutcome(ErrorMapping.ToException(Detail(result.Error, result.Message)));
        }
        catch (Exception e) when (e is SimNetworkException or BrokerException)
        {
            stream.IsOver = true;
            return new ProduceOutcome(Failure(e));
        }
    }

    // Runs in the node's process and does the work of the server's front end.
    private static async Task<IMessage> AnswerAsync(LocalBroker broker, IMessage request) => request switch
    {
        GetTopicRequest get => broker.Topics.Find(get.Topic) is { } topic
            ? Describe(topic)
            : throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic {get.Topic}."),
        InitProducerRequest => new InitProducerResponse { ProducerId = await broker.Partitions.NewProducerIdAsync(CancellationToken.None) },
        _ => throw new InvalidOperationException($"{request.GetType().Name} is not answered here."),
    };

    private static GetTopicResponse Describe(TopicDescription topic) => new()
    {
        Topic = new Topic
        {
            Name = topic.Name,
            Partitions = topic.Partitions,
            Children = { (topic.Splits?.Children ?? []).Select(split => new ChildPartition { Partition = split.Child, Parent = split.Parent }) },
        },
        Partitioner = topic.Config.Partitioner.ToString(),
    };

    private static async Task<(AppendResult, int SplitPartitions)> AppendAsync(LocalBroker broker, string name, int partition, byte[] batch) =>
        broker.Topics.Find(name) is { } topic
            ? (await Requests.AppendAsync(broker, new TopicPartition(topic.Id, partition), batch, StreamHouse.Contracts.Partitions.Acks.All),
                topic.Splits is null ? 0 : topic.Partitions)
            : throw new BrokerException(BrokerErrorCode.UnknownTopic, $"There is no topic {name}.");

    private static StreamHouseException Failure(Exception e) =>
        e is BrokerException refused ? ErrorMapping.ToException(Detail(refused.Code, refused.Message)) : Broken(e.Message);

    private static StreamHouseException Broken(string message) =>
        new(StreamHouseErrorCode.Unavailable, message, isRetriable: true, isOutcomeUnknown: true);

    private static ErrorDetail Detail(BrokerErrorCode code, string? message) =>
        new() { Code = (ErrorCode)(int)code, Name = code.ToString(), Message = message ?? "", Retriable = code.IsRetriable() };

    private sealed class Stream(SimConnection connection)
    {
        public SimConnection Connection => connection;

        public Task Last { get; set; } = Task.CompletedTask;

        public bool IsOver { get; set; }
    }
}
