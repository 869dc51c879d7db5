using System.Runtime.InteropServices;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Producing;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Produce;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>
/// Stores a Produce that is too large for the memory while it arrives, batch by batch. franz-go and Sarama send up to 100 MiB by default, and would
/// repeat a request for ever that is refused. Not thread-safe.
/// </summary>
/// <param name="frames">Has the start of the request.</param>
/// <param name="client">The client that sends it.</param>
/// <param name="services">The listener's services.</param>
/// <param name="receive">Adds bytes to <paramref name="frames"/>. Returns false if the client sends no more.</param>
/// <param name="wait">Waits for the server, which does not count as the client's slowness.</param>
internal sealed class LargeProduce(
    FrameAssembler frames, KafkaClient client, KafkaServices services, Func<ValueTask<bool>> receive, Func<Task, ValueTask> wait) : IDisposable
{
    /// <summary>The most bytes of the fields that are read together.</summary>
    private const int FieldBytesMax = 4096;

    private const int TopicBytes = 64;

    private readonly ProduceApi _api = services.Produce ?? throw new FrameException("The client used Produce, which is not supported.");
    private readonly int _turnBytes = FrameAssembler.AnswerBytesOf(services.Options.WholeRequestBytesMax);
    private readonly ProduceRequestView _view = new();
    private readonly List<ProduceTopicView> _topics = [];
    private readonly List<ProducePart> _parts = [];
    private RequestHeader _header;
    private int _unreadBytes;
    private long _answerBytes;
    private bool _hasTurn;

    private delegate T Fields<out T>(ref KafkaReader reader);

    private bool IsFlexible => _header.ApiVersion >= ProduceRequestView.FlexibleVersionMin;

    /// <summary>Waits for the memory of the answer.</summary>
    public async ValueTask TakeTurnAsync()
    {
        await wait(services.LargeAnswers.ReserveAsync(_turnBytes).AsTask());
        _hasTurn = true;
    }

    /// <summary>Reads the request to its end. The turn passes to the reply.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not a valid request.</exception>
    /// <exception cref="FrameException">The login has ended, or the request has too many partitions.</exception>
    /// <exception cref="EndOfStreamException">The client has closed the connection.</exception>
    public async Task<ProduceReply> ReadAsync()
    {
        _unreadBytes = frames.BeginParts();
        int topics = await ReadAsync(ReadHead);
        client.Id = _header.ClientId;
        if (!client.Login.Admit(_header))
        {
            throw new FrameException("The client sent Produce in the middle of its login.");
        }
        services.Metrics.Requested(ApiKey.Produce);
        for (int i = 0; i < topics; i++)
        {
            await StoreTopicAsync(await ReadAsync(ReadTopic));
        }

        // No tagged field of a Produce has a meaning.
        await SkipAsync(_unreadBytes);
        frames.EndParts();
        RequestMemory answers = services.LargeAnswers;
        int turnBytes = _turnBytes;
        ProduceReply reply = _api.Answer(FrameOf(default), _view, [.. _topics], [.. _parts]);
        reply.Released = () => answers.Release(turnBytes);
        _hasTurn = false;
        return reply;
    }

    public void Dispose()
    {
        if (_hasTurn)
        {
            services.LargeAnswers.Release(_turnBytes);
            _hasTurn = false;
        }
    }

    private async Task StoreTopicAsync(ProduceTopicView topic)
    {
        _answerBytes += TopicBytes + (topic.Name.Length * sizeof(char)) + ((long)topic.PartitionCount * RequestFrame.ElementBytes);
        if (_answerBytes > _turnBytes)
        {
            throw new FrameException("The client sent a large Produce with too many partitions. Raise Kafka:WholeRequestBytesMax.");
        }
        _topics.Add(topic);
        for (int i = 0; i < topic.PartitionCount; i++)
        {
            await StoreBatchAsync(topic, await ReadAsync(ReadPartition));
            await ReadAsync(SkipTags);
        }
        await ReadAsync(SkipTags);
    }

    private async Task StoreBatchAsync(ProduceTopicView topic, ProducePartitionView partition)
    {
        int bytes = partition.RecordsBytes;
        if (bytes > _unreadBytes)
        {
            throw new KafkaFormatException($"A batch of {bytes} bytes cannot fit into the rest of its request.");
        }
        if (bytes > frames.PartBytesMax)
        {
            await SkipAsync(bytes);
            string message = $"The batch has {bytes} bytes. Kafka:WholeRequestBytesMax allows {frames.PartBytesMax}.";
            _parts.Add(new ProducePart(partition.Index, KafkaErrorCode.MessageTooLarge, message));
            return;
        }
        RequestMemory memory = services.Memory;
        await wait(memory.ReserveAsync(bytes).AsTask());
        Task stored = Task.CompletedTask;
        try
        {
            await ReceiveAsync(bytes);
            await CurrentWork.MayBeLongAsync();
            _view.Show(topic, partition);
            stored = Append(Take(bytes)) ?? stored;
        }
        finally
        {
            stored.GetAwaiter().UnsafeOnCompleted(() => memory.Release(bytes));
        }
    }

    private Task<AppendResult>? Append(BufferSlice batch)
    {
        try
        {
            RequestFrame frame = FrameOf(batch);
            _parts.Add(default);
            _api.Append(frame, _view, CollectionsMarshal.AsSpan(_parts)[^1..], whole: null);
            client.Pace.ChargeTimeSince(frame.Arrived);
            return _parts[^1].Append;
        }
        finally
        {
            batch.Owner.Release();
        }
    }

    private RequestFrame FrameOf(BufferSlice bytes) => new(bytes, _header, BodyAt: 0, client, services.Clock.GetTimestamp());

    private int ReadHead(ref KafkaReader reader)
    {
        _header = RequestHeader.Read(ref reader);
        _view.ReadHead(ref reader, _header.ApiVersion);
        return ReadLength(ref reader);
    }

    private ProduceTopicView ReadTopic(ref KafkaReader reader)
    {
        bool isById = _header.ApiVersion >= ProduceRequestView.TopicIdVersionMin;
        string name = isById ? "" : reader.ReadString(IsFlexible);
        Guid id = isById ? reader.ReadUuid() : Guid.Empty;
        return new ProduceTopicView(name, _parts.Count, ReadLength(ref reader)) { TopicId = id };
    }

    private ProducePartitionView ReadPartition(ref KafkaReader reader) => new(reader.ReadInt32(), RecordsPosition: 0, ReadLength(ref reader));

    private bool SkipTags(ref KafkaReader reader)
    {
        if (IsFlexible)
        {
            reader.SkipTaggedFields();
        }
        return true;
    }

    // Null counts as 0.
    private int ReadLength(ref KafkaReader reader) =>
        (int)Math.Clamp(IsFlexible ? reader.ReadUnsignedVarint() - 1L : reader.ReadInt32(), 0, int.MaxValue);

    private async ValueTask<T> ReadAsync<T>(Fields<T> read)
    {
        int bytes = Math.Min(_unreadBytes, FieldBytesMax);
        await ReceiveAsync(bytes);
        KafkaReader reader = new(frames.Held[..bytes]);
        T fields = read(ref reader);
        Take(reader.Position).Owner.Release();
        return fields;
    }

    private async Task SkipAsync(int bytes)
    {
        for (int end = _unreadBytes - bytes; _unreadBytes > end;)
        {
            await ReceiveAsync(1);
            Take(Math.Min(_unreadBytes - end, frames.Held.Length)).Owner.Release();
        }
    }

    private async ValueTask ReceiveAsync(int bytes)
    {
        while (!frames.HasPart(bytes))
        {
            if (!await receive())
            {
                throw new EndOfStreamException();
            }
        }
    }

    private BufferSlice Take(int bytes)
    {
        _unreadBytes -= bytes;
        return frames.TakePart(bytes);
    }
}
