using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Logins;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>The APIs that the server serves, by key.</summary>
internal sealed class KafkaHandlers(KafkaMetrics metrics, ILogger log)
{
    private readonly SortedDictionary<ApiKey, KafkaApi> _apis = [];

    /// <summary>See <see cref="RequestFrame.ElementsMax"/>.</summary>
    public int ElementsMax { get; init; } = int.MaxValue;

    /// <summary>The advertised APIs, sorted by key: those with a codec and a handler.</summary>
    public IEnumerable<ApiSupport> Served => _apis.Keys.Select(SupportedApis.Get);

    /// <summary>Adds a handler. Call it before the first request.</summary>
    public void Add<TRequest, TResponse>(IKafkaHandler<TRequest, TResponse> handler)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse> => Add(TRequest.Api, new TypedApi<TRequest, TResponse>(handler, metrics, log));

    /// <summary>Adds an API with its own codec. Call it before the first request.</summary>
    public void Add(ApiKey key, KafkaApi api) => _apis.Add(key, api);

    /// <summary>Parses and starts a request.</summary>
    /// <param name="frame">The request. The caller keeps its reference.</param>
    /// <param name="client">The client that sent it.</param>
    /// <param name="arrived">Timestamp of its arrival.</param>
    /// <param name="mustBeShort">Whether to refuse work that may take more than a few microseconds.</param>
    /// <returns>The future reply; null if the request may take longer and has not been started.</returns>
    /// <exception cref="FrameException">The API or its version is not supported, or the client has not logged in.</exception>
    /// <exception cref="KafkaFormatException">The bytes are not a valid request.</exception>
    public PendingReply? Begin(in BufferSlice frame, KafkaClient client, long arrived, bool mustBeShort)
    {
        if (mustBeShort && (frame.Length > KafkaApi.ShortBytesMax || client.Login.Caller is null))
        {
            return null;
        }
        if (client.Login.ExpectsBareMessage)
        {
            return new LoginReply(client.Login.Authenticate(frame.Span.ToArray(), client.Closed), header: null) { RequestBytes = frame.Length };
        }
        KafkaReader reader = new(frame.Span);
        var header = RequestHeader.Read(ref reader);
        client.Id = header.ClientId;
        if (!_apis.TryGetValue(header.ApiKey, out KafkaApi? api))
        {
            NoteClientId(client, ref reader);
            string name = Enum.IsDefined(header.ApiKey) ? $"{header.ApiKey}" : $"API {(short)header.ApiKey}";
            throw new FrameException($"The client used {name} version {header.ApiVersion}, which is not supported.");
        }
        ApiSupport versions = SupportedApis.Get(header.ApiKey);
        if (!versions.IsAdvertised(header.ApiVersion))
        {
            if (header.ApiKey == ApiKey.ApiVersions)
            {
                // A newer client tries its newest version first, then falls back to a supported one.
                client.Login.CountVersionAttempt();
                return new TypedReply<ApiVersionsResponse>(
                    ValueTask.FromResult(ApiVersionsHandler.UnknownVersion), header with { ApiVersion = 0 }, arrived, metrics) { RequestBytes = frame.Length };
            }
            NoteClientId(client, ref reader);
            throw new FrameException($"The client used {header.ApiKey} version {header.ApiVersion}, which is not supported. "
                + $"Use a client that sends one of the versions {versions.VersionMin} to {versions.VersionMax}.");
        }
        RequestFrame request = new(frame, header, reader.Position, client, arrived) { ElementsMax = ElementsMax };
        PendingReply? reply = !client.Login.Admit(header) ? api.Refuse(request, KafkaErrorCode.IllegalSaslState, "The login is not complete.")
            : mustBeShort ? api.TryBeginShort(request) : api.Begin(request);
        if (reply is not null)
        {
            metrics.Requested(header.ApiKey);
            client.Pace.ChargeTimeSince(arrived);
        }
        return reply;
    }

    // The header of an unknown version may have any layout, but all of Kafka's have the client id here.
    private static void NoteClientId(KafkaClient client, ref KafkaReader reader)
    {
        try
        {
            client.Id = reader.ReadNullableString(flexible: false);
        }
        catch (KafkaFormatException)
        {
            // The log names the client by its address.
        }
    }
}
