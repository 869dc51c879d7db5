using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers.Release060;
using StreamHouse.Replication.Ports;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Peers;

/// <summary>
/// Calls other servers of the fleet at their peer port. A server of 0.6.0 may have none, and then gets clear text at its gRPC port. Keeps a few
/// connections to each server, and closes idle ones.
/// </summary>
/// <param name="tls">TLS between servers. Null for a server that has no peer port.</param>
/// <param name="log">The log.</param>
internal sealed class GrpcPeerCalls(PeerTls? tls, ILogger log) : IPeerCalls, IRelayedCalls, IReportingPeers, IAsyncDisposable
{
    private const int ConnectionsPerServer = 5;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Longer than a health check of a store that hangs.</summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Longer than a server tries its stores for another one.</summary>
    private static readonly TimeSpan WitnessTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan ReplicasTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SplitTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan TailsTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<Guid, Peer> _peers = new();
    private readonly ByteString _sender = ByteString.CopyFrom(Guid.NewGuid().ToByteArray(bigEndian: true));
    private readonly TransactionCalls? _transactions;
    private volatile Detours? _detours;

    /// <summary>Proves to the other servers that this one belongs to the fleet. See <see cref="PeerSecret"/>.</summary>
    public string Secret { get; init; } = "";

    /// <summary>How long an unused connection stays open. Its stream of appends ends after the first half of this time.</summary>
    public TimeSpan IdleMax { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How long a new connection may take.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>A cheaper way for claims and markers. Null if there is none.</summary>
    public INodeLinks? Links
    {
        init => _transactions = value is null ? null : new(value, server => _detours?.NoteSilence(server.Incarnation));
    }

    /// <summary>The number of open streams of appends, to all servers.</summary>
    public int OpenStreams => _peers.Sum(static p => p.Value.OpenStreams);

    public void Follow(Detours detours) => _detours = detours;

    public async Task<string?> ProbeAsync(ClusterNode server, ClusterNode? relay)
    {
        AskWitnessRequest request = new() { Question = PeerJson.Encode(new WitnessQuestion(Abilities.None)) };
        try
        {
            await ClientOf(server, relay).AskWitnessAsync(request, deadline: DateTime.UtcNow + WitnessTimeout);
            return null;
        }
        catch (Exception e) when (e is RpcException or BrokerException or ObjectDisposedException)
        {
            return e is RpcException failure ? ExplainSilence(server, failure) : e.Message;
        }
    }

    /// <summary>Sends a call of another server, for <see cref="PeerRelay"/>.</summary>
    public Task<HttpResponseMessage> PassOnAsync(ClusterNode server, HttpRequestMessage request, CancellationToken ct) =>
        Require(server).Http.SendAsync(request, ct);

    public Task<PeerAnswer> AppendAsync(ClusterNode leader, in PeerAppend append)
    {
        if (Find(leader) is not { } peer)
        {
            return Task.FromResult(new PeerAnswer(PeerArrival.NotSent, AppendResult.Refused(BrokerErrorCode.NotLeader, ExplainNoAddress(leader))));
        }
        AppendStream stream = peer.StreamOf(append.Request.Partition);
        return append.Request.Trace is AppendTrace trace ? trace.ForwardAsync(leader, stream, append) : stream.AppendAsync(append);
    }

    public async Task<IReadOnlyList<PartitionNews>?> AwaitNewsAsync(ClusterNode leader, IReadOnlyList<KnownEnd> known, TimeSpan wait)
    {
        AwaitNewsRequest request = new() { WaitMs = (int)wait.TotalMilliseconds };
        request.Known.AddRange(
            known.Select(k => new AwaitNewsRequest.Types.KnownEnd { Partition = PeerMessages.Of(k.Partition), EndOffset = k.EndOffset }));
        try
        {
            AwaitNewsResponse response = await AskAsync(
                leader, c => c.AwaitNewsAsync(request, deadline: DateTime.UtcNow + wait + TimeSpan.FromSeconds(2)));
            return [.. response.News.Select(PeerMessages.Of)];
        }
        catch (BrokerException)
        {
            return null;
        }
    }

    /// <summary>Sends audit events to the agent that leads their topic.</summary>
    public Task AppendAuditAsync(ClusterNode leader, ReadOnlyMemory<byte> batch, CancellationToken ct) =>
        AskAsync(leader, c => c.AppendAuditAsync(new AppendAuditRequest { Batch = UnsafeByteOperations.UnsafeWrap(batch) }, OptionsOf(ct)), ct);

    public async Task<ServerReport> ReadActivityAsync(ClusterNode server, ReportQuery query)
    {
        ReadActivityRequest request = new() { AfterStep = query.AfterStep, TimelineBeforeMs = query.TimelineBefore.ToUnixTimeMilliseconds() };
        return ActivityMessages.Of(await AskAsync(server, c => c.ReadActivityAsync(request, deadline: DateTime.UtcNow + ReportTimeout)));
    }

    public async Task<WitnessAnswer?> AskWitnessAsync(ClusterNode witness, WitnessQuestion question)
    {
        AskWitnessRequest request = new() { Question = PeerJson.Encode(question) };
        try
        {
            AskWitnessResponse response = await AskAsync(
                witness, relay: null, c => c.AskWitnessAsync(request, deadline: DateTime.UtcNow + WitnessTimeout), CancellationToken.None);
            return PeerJson.Decode<WitnessAnswer>(response.Answer);
        }
        catch (Exception e) when (e is BrokerException or MalformedMessageException)
        {
            return null;
        }
    }

    public async Task<byte[]?> AskReplicasAsync(ClusterNode node, byte[] question, CancellationToken ct)
    {
        AskReplicasRequest request = new() { Question = UnsafeByteOperations.UnsafeWrap(question) };
        CallOptions options = new(deadline: DateTime.UtcNow + ReplicasTimeout, cancellationToken: ct);
        try
        {
            return (await AskAsync(node, c => c.AskReplicasAsync(request, options), ct)).Answer.ToByteArray();
        }
        catch (BrokerException)
        {
            return null;
        }
    }

    public async Task RefreshTopicsAsync(ClusterNode server)
    {
        try
        {
            await AskAsync(server, static c => c.RefreshTopicsAsync(new RefreshTopicsRequest(), deadline: DateTime.UtcNow.AddSeconds(1)));
        }
        catch (BrokerException)
        {
            // The server finds the change with its next poll.
        }
    }

    public Task<T> AskGroupAsync<T>(ClusterNode coordinator, GroupCall<T> call, CancellationToken ct) => AskInJsonAsync<T>(coordinator, call, ct);

    public Task<QueueAnswer> AskQueueAsync(ClusterNode leader, QueueCall call, CancellationToken ct) => AskInJsonAsync<QueueAnswer>(leader, call, ct);

    public async Task<SplitAnswer> AskSplitAsync(ClusterNode server, SplitCall call)
    {
        AskGroupRequest request = new() { Kind = nameof(SplitCall), Call = PeerJson.Encode(call) };
        AskGroupResponse response = await AskAsync(server, c => c.AskGroupAsync(request, deadline: DateTime.UtcNow + SplitTimeout));
        return PeerJson.Decode<SplitAnswer>(response.Answer);
    }

    private async Task<T> AskInJsonAsync<T>(ClusterNode coordinator, object call, CancellationToken ct)
    {
        // No deadline: a join waits for the other members. The connection's pings find a dead server.
        AskGroupResponse response = await AskAsync(
            coordinator,
            c => c.AskGroupAsync(new AskGroupRequest { Kind = call.GetType().Name, Call = PeerJson.Encode(call) }, cancellationToken: ct),
            ct);
        return PeerJson.Decode<T>(response.Answer);
    }

    public async Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(ClusterNode leader, TopicPartition partition, CancellationToken ct)
    {
        ListProducersResponse response = await AskAsync(
            leader, c => c.ListProducersAsync(new ListProducersRequest { Partition = PeerMessages.Of(partition) }, OptionsOf(ct)), ct);
        return [.. response.Producers.Select(PeerMessages.Of)];
    }

    public Task WriteMarkerAsync(ClusterNode leader, TopicPartition partition, TransactionMarker marker, CancellationToken ct)
    {
        WriteMarkerRequest request = PeerMessages.Of(partition, marker);
        return StreamsTo(leader)?.TryWriteMarker(leader, request, AnswerTimeout, ct)
            ?? AskAsync(leader, c => c.WriteMarkerAsync(request, OptionsOf(ct)), ct);
    }

    public async Task<int> ClaimAsync(ClusterNode coordinator, PartitionClaim claim, CancellationToken ct)
    {
        ClaimRequest request = PeerMessages.Of(claim);
        ClaimResponse response = await (StreamsTo(coordinator)?.TryClaim(coordinator, request, ClaimTimeout, ct)
            ?? AskAsync(coordinator, c => c.ClaimAsync(request, deadline: DateTime.UtcNow + ClaimTimeout, cancellationToken: ct), ct));
        return response.Number;
    }

    public async Task<long> DeleteRecordsAsync(ClusterNode leader, TopicPartition partition, long offset, CancellationToken ct) => (await AskAsync(
        leader, c => c.DeleteRecordsAsync(
            new Rpc.Peer.V1.DeleteRecordsRequest { Partition = PeerMessages.Of(partition), BeforeOffset = offset }, OptionsOf(ct)),
        ct)).LogStartOffset;

    public async Task<IReadOnlyList<TailAnswer>> ReadTailsAsync(ClusterNode leader, TailRequest request, CancellationToken ct) =>
        TailMessages.Of(await AskAsync(
            leader, c => c.ReadTailsAsync(TailMessages.Of(request), deadline: DateTime.UtcNow + TailsTimeout, cancellationToken: ct), ct));

    public async Task<OffsetAnswer> FindOffsetAsync(ClusterNode leader, OffsetQuestion question, CancellationToken ct)
    {
        // Only a search by time reads objects. Other questions must not wait as long for a frozen leader, which is soon replaced.
        TimeSpan timeout = question.Query is OffsetQuery.ByTimestamp or OffsetQuery.MaxTimestamp ? AnswerTimeout : TailsTimeout;
        return TailMessages.Of(await AskAsync(
            leader, c => c.FindOffsetAsync(TailMessages.Of(question), deadline: DateTime.UtcNow + timeout, cancellationToken: ct), ct));
    }

    public void Forget(Func<Guid, bool> hasLeft)
    {
        foreach (Guid process in _peers.Keys.Where(hasLeft))
        {
            if (_peers.TryRemove(process, out Peer? peer))
            {
                peer.Dispose();
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        foreach (Peer peer in _peers.Values)
        {
            peer.Dispose();
        }
        return ValueTask.CompletedTask;
    }

    private TransactionCalls? StreamsTo(ClusterNode server) => _detours?.FindRelay(server) is null ? _transactions : null;

    private Task<T> AskAsync<T>(
        ClusterNode leader, Func<Rpc.Peer.V1.PeerService.PeerServiceClient, AsyncUnaryCall<T>> ask, CancellationToken ct = default) =>
        AskAsync(leader, _detours?.FindRelay(leader), ask, ct);

    private async Task<T> AskAsync<T>(
        ClusterNode leader, ClusterNode? relay, Func<Rpc.Peer.V1.PeerService.PeerServiceClient, AsyncUnaryCall<T>> ask, CancellationToken ct)
    {
        try
        {
            return await ask(ClientOf(leader, relay));
        }
        catch (RpcException e) when (e.Detail() is { } detail)
        {
            throw new BrokerException((BrokerErrorCode)(int)detail.Code, detail.Message, e);
        }
        catch (RpcException e) when (ct.IsCancellationRequested)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"The request to {leader.Describe()} was cancelled.", e);
        }
        catch (RpcException e)
        {
            _detours?.NoteSilence(leader.Incarnation);
            throw new BrokerException(BrokerErrorCode.TimedOut, ExplainSilence(leader, e), e);
        }
        catch (ObjectDisposedException e)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"The connection to {leader.Describe()} is closed.", e);
        }
    }

    private static CallOptions OptionsOf(CancellationToken ct) => new(deadline: DateTime.UtcNow + AnswerTimeout, cancellationToken: ct);

    // A connection that is not made in time cancels its calls, and gives no reason.
    private string ExplainSilence(ClusterNode server, RpcException e)
    {
        string reason = e.Status switch
        {
            { StatusCode: StatusCode.Cancelled } => $"no connection within {ConnectTimeout.TotalSeconds} s.",
            { DebugException: { } cause } => (cause.InnerException as LinkException ?? cause).Message,
            { Detail: [_, ..] detail } => detail,
            { StatusCode: StatusCode.DeadlineExceeded } => "the request has timed out.",
            _ => $"the call has ended as {e.StatusCode}.",
        };
        return $"agent '{server.AgentId}' at {FindAddress(server)} has not answered: {reason}";
    }

    private Rpc.Peer.V1.PeerService.PeerServiceClient ClientOf(ClusterNode server, ClusterNode? relay) =>
        relay is null ? Require(server).Client : Require(relay).RelayTo(server.Incarnation);

    private string? FindAddress(ClusterNode node) =>
        node.Session.Endpoints.GetValueOrDefault(TlsFor(node) is null ? BoundListener.Grpc : BoundListener.Peers);

    private PeerTls? TlsFor(ClusterNode node) => tls is { HasAuthority: true } || node.Session.Endpoints.ContainsKey(BoundListener.Peers) ? tls : null;

    private Peer Require(ClusterNode node) => Find(node) ?? throw new BrokerException(BrokerErrorCode.NotLeader, ExplainNoAddress(node));

    private string ExplainNoAddress(ClusterNode node) => TlsFor(node) is null
        ? $"{node.Describe()} has no gRPC address."
        : $"{node.Describe()} has no certificate for connections between servers. Set Peers:TlsCertificatePath there, too.";

    private Peer? Find(ClusterNode node) =>
        _peers.TryGetValue(node.Incarnation, out Peer? known) ? known
        : FindAddress(node) is { } address
            ? _peers.GetOrAdd(node.Incarnation, _ => new Peer(address, TlsFor(node), Secret, log, _sender, IdleMax / 2, ConnectTimeout))
        : null;

    /// <summary>The connections to one server.</summary>
    private sealed class Peer : IDisposable
    {
        private readonly GrpcChannel[] _channels;
        private readonly CallInvoker[] _invokers;
        private readonly AppendStream?[] _streams = new AppendStream?[ConnectionsPerServer];
        private readonly ByteString _sender;
        private readonly TimeSpan _idleMax;

        public Peer(string address, PeerTls? tls, string secret, ILogger log, ByteString sender, TimeSpan idleMax, TimeSpan connectTimeout)
        {
            (_sender, _idleMax) = (sender, idleMax);
            HttpClient[] clients =
                [.. Enumerable.Range(0, ConnectionsPerServer).Select(_ => Connect(address, tls, secret, log, idleMax, connectTimeout))];
            Http = clients[0];
            _channels = Array.ConvertAll(clients, static http => GrpcChannel.ForAddress(
                http.BaseAddress!, new GrpcChannelOptions { HttpClient = http, DisposeHttpClient = true, MaxReceiveMessageSize = null }));
            // Create them now, because a closed channel would throw in the middle of an append.
            _invokers = Array.ConvertAll(_channels, static c => c.CreateCallInvoker());
            Client = new Rpc.Peer.V1.PeerService.PeerServiceClient(_channels[0]);
        }

        public Rpc.Peer.V1.PeerService.PeerServiceClient Client { get; }

        /// <summary>The connection of <see cref="Client"/>.</summary>
        public HttpClient Http { get; }

        public int OpenStreams => _streams.Count(static s => s is { HasEnded: false });

        /// <summary>A client whose calls this server passes on to another.</summary>
        public Rpc.Peer.V1.PeerService.PeerServiceClient RelayTo(Guid incarnation) =>
            new(_invokers[0].Intercept(headers => [.. headers, new(PeerRelay.Header, incarnation.ToString("D"))]));

        /// <summary>The appends of a partition share one stream, which keeps their order.</summary>
        public AppendStream StreamOf(TopicPartition partition)
        {
            int index = (int)((uint)partition.GetHashCode() % ConnectionsPerServer);
            lock (_streams)
            {
                return _streams[index] is { HasEnded: false } open
                    ? open : _streams[index] = new AppendStream(_invokers[index], _sender, AnswerTimeout, _idleMax);
            }
        }

        public void Dispose() => Array.ForEach(_channels, static c => c.Dispose());

        // The callback encrypts the connection, so HTTP must not do it again.
        private static HttpClient Connect(string address, PeerTls? tls, string secret, ILogger log, TimeSpan idleMax, TimeSpan connectTimeout) =>
            new(new PeerRefusals(log, new GatheringHandler(Rpc.Peer.V1.PeerService.Append, new SocketsHttpHandler
            {
                UseProxy = false,

                // Members of large groups wait for each other in more calls than one connection can have.
                EnableMultipleHttp2Connections = true,
                ConnectCallback = tls is null ? null : tls.ConnectAsync,
                InitialHttp2StreamWindowSize = 8 * 1024 * 1024,
                PooledConnectionIdleTimeout = idleMax,
                ConnectTimeout = connectTimeout,
                KeepAlivePingDelay = TimeSpan.FromSeconds(5),
                KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
                KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
            })))
            {
                BaseAddress = new Uri(address.Replace("https:", "http:", StringComparison.Ordinal)),
                Timeout = Timeout.InfiniteTimeSpan,
                DefaultRequestHeaders = { { PeerSecret.Header, secret } },
            };
    }
}
