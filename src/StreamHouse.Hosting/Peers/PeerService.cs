using System.Threading.Channels;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using StreamHouse.Broker.Remote;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Hosting.Peers;

/// <summary>Serves the requests of the other servers of the fleet.</summary>
[BindServiceMethod(typeof(Rpc.Peer.V1.PeerService), "")]
internal sealed class PeerService(PeerRequests peer, IBroker broker, IHostApplicationLifetime lifetime) : IServiceMethodProvider<PeerService>
{
    /// <summary>The largest batch and its fields. The limit for clients does not apply, because the sender may have another one.</summary>
    private static readonly int RequestBytesMax = BufferPool.RentBytesMax + (64 * 1024);

    /// <summary>The server stops reading a stream while it has this many appends without a sent response.</summary>
    private const int UnansweredMax = 16 * 1024;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Registers the service.</summary>
    public static void Register(IServiceCollection services, PeerRequests requests)
    {
        services.AddSingleton(requests).AddSingleton<PeerService>();
        services.AddGrpc().AddServiceOptions<PeerService>(static peers => peers.MaxReceiveMessageSize = RequestBytesMax);
        services.AddSingleton<IServiceMethodProvider<PeerService>>(static s => s.GetRequiredService<PeerService>());
    }

    /// <inheritdoc/>
    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<PeerService> context)
    {
        context.AddDuplexStreamingMethod(
            Rpc.Peer.V1.PeerService.Append.WithRequests(IncomingAppend.CodecOf(broker.Buffers)), [],
            static (service, requests, responses, call) => service.AppendAsync(requests, responses, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.AwaitNews, [], static (service, request, call) => service.AwaitNewsAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.AskGroup, [], static (service, request, call) => service.AskGroupAsync(request, call));
        context.AddUnaryMethod(
            Rpc.Peer.V1.PeerService.ListProducers, [], static (service, request, call) => service.ListProducersAsync(request, call));
        context.AddUnaryMethod(
            Rpc.Peer.V1.PeerService.DeleteRecords, [], static (service, request, call) => service.DeleteRecordsAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.WriteMarker, [], static (service, request, call) => service.WriteMarkerAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.Claim, [], static (service, request, call) => service.ClaimAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.RefreshTopics, [], static (service, _, _) => service.RefreshTopicsAsync());
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.AppendAudit, [], static (_, request, call) => AppendAuditAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.ReadActivity, [], static (_, request, call) => ReadActivityAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.AskWitness, [], static (service, request, call) => service.TestifyAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.AskReplicas, [], static (service, request, _) => service.AskReplicasAsync(request));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.ReadTails, [], static (service, request, call) => service.ReadTailsAsync(request, call));
        context.AddUnaryMethod(Rpc.Peer.V1.PeerService.FindOffset, [], static (service, request, call) => service.FindOffsetAsync(request, call));
    }

    private async Task AppendAsync(
        IAsyncStreamReader<IncomingAppend> requests, IServerStreamWriter<AppendResponse> responses, ServerCallContext context)
    {
        await context.WriteResponseHeadersAsync(Metadata.Empty);
        Channel<AppendResponse> done = Channel.CreateUnbounded<AppendResponse>(new() { SingleReader = true });
        using SemaphoreSlim room = new(UnansweredMax);
        Task answering = AnswerAsync(done.Reader, new ResponseBuffer<AppendResponse>(responses, context), room);
        using UnclaimedRequest unclaimed = UnclaimedRequest.Watch();
        List<Task> open = [];
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        try
        {
            // Senders keep the stream open, so this server must end it when it shuts down.
            while (await requests.MoveNext(end.Token))
            {
                using IncomingAppend request = unclaimed.Claim(requests.Current);
                await room.WaitAsync(end.Token);
                Task<AppendResult> append = peer.Append(PeerMessages.IdOf(request.Message.Sender), PeerMessages.Of(request));
                if (open.Count > 2 * (UnansweredMax - room.CurrentCount))
                {
                    // Prune only occasionally, because thousands of appends may wait for one object.
                    open.RemoveAll(static t => t.IsCompleted);
                }
                open.Add(ReportAsync(request.Message.Correlation, append, done.Writer));
            }
        }
        finally
        {
            await Task.WhenAll(open);
            done.Writer.Complete();
            await answering;
        }
    }

    private static async Task ReportAsync(ulong correlation, Task<AppendResult> append, ChannelWriter<AppendResponse> done) =>
        done.TryWrite(PeerMessages.Of(await append, correlation));

    // Sends all available responses together.
    private static async Task AnswerAsync(ChannelReader<AppendResponse> done, ResponseBuffer<AppendResponse> responses, SemaphoreSlim room)
    {
        while (await done.WaitToReadAsync())
        {
            int count = 0;
            while (done.TryRead(out AppendResponse? next))
            {
                await responses.AddAsync(next);
                count++;
            }
            await responses.FlushAsync();
            room.Release(count);
        }
    }

    private async Task<AwaitNewsResponse> AwaitNewsAsync(AwaitNewsRequest request, ServerCallContext context)
    {
        var wait = TimeSpan.FromMilliseconds(request.WaitMs);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        IReadOnlyList<PartitionNews> news = await peer.AwaitNewsAsync(
            [.. request.Known.Select(k => new KnownEnd(PeerMessages.Of(k.Partition), k.EndOffset))], wait < WaitMax ? wait : WaitMax, end.Token);
        AwaitNewsResponse response = new();
        response.News.AddRange(news.Select(PeerMessages.Of));
        return response;
    }

    private async Task<AskGroupResponse> AskGroupAsync(AskGroupRequest request, ServerCallContext context)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, lifetime.ApplicationStopping);
        if (request.Kind == nameof(SplitCall))
        {
            return new AskGroupResponse { Answer = PeerJson.Encode(peer.AnswerSplit(PeerJson.Decode<SplitCall>(request.Call))) };
        }
        if (request.Kind == nameof(QueueCall))
        {
            using QueueAnswer answer = await peer.AnswerQueueAsync(PeerJson.Decode<QueueCall>(request.Call), end.Token);
            return new AskGroupResponse { Answer = PeerJson.Encode(answer) };
        }
        return new AskGroupResponse
        {
            Answer = await (GroupCallCodec.Run(request.Kind, request.Call, broker.Groups, end.Token)
                ?? throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The coordinator does not know {request.Kind}. Upgrade that server.")),
        };
    }

    private async Task<AskWitnessResponse> TestifyAsync(AskWitnessRequest request, ServerCallContext context) => new()
    {
        Answer = PeerJson.Encode(await peer.TestifyAsync(PeerJson.Decode<WitnessQuestion>(request.Question), context.CancellationToken)),
    };

    private async Task<ReadTailsResponse> ReadTailsAsync(ReadTailsRequest request, ServerCallContext context) =>
        TailMessages.Of(await peer.Tails.ReadAsync(TailMessages.Of(request), context.CancellationToken));

    private async Task<FindOffsetResponse> FindOffsetAsync(FindOffsetRequest request, ServerCallContext context) =>
        TailMessages.Of(await peer.Tails.FindAsync(TailMessages.Of(request), context.CancellationToken));

    private async Task<AskReplicasResponse> AskReplicasAsync(AskReplicasRequest request) =>
        new() { Answer = UnsafeByteOperations.UnsafeWrap(await peer.AnswerForReplicasAsync(request.Question.ToByteArray())) };

    private static async Task<AppendAuditResponse> AppendAuditAsync(AppendAuditRequest request, ServerCallContext context)
    {
        AuditTopic audit = context.GetHttpContext().RequestServices.GetRequiredService<AuditTopic>();
        await audit.AppendAsync(request.Batch.Memory, context.CancellationToken);
        return new AppendAuditResponse();
    }

    private static async Task<ReadActivityResponse> ReadActivityAsync(ReadActivityRequest request, ServerCallContext context)
    {
        FleetInsight insight = context.GetHttpContext().RequestServices.GetRequiredService<FleetInsight>();
        return ActivityMessages.Of(
            await insight.ReportAsync(new ReportQuery(request.AfterStep, DateTimeOffset.FromUnixTimeMilliseconds(request.TimelineBeforeMs))));
    }

    private async Task<RefreshTopicsResponse> RefreshTopicsAsync()
    {
        await broker.ReadTopicsAsync();
        return new RefreshTopicsResponse();
    }

    private async Task<ListProducersResponse> ListProducersAsync(ListProducersRequest request, ServerCallContext context)
    {
        ListProducersResponse response = new();
        response.Producers.AddRange(
            (await broker.Partitions.ListProducersAsync(PeerMessages.Of(request.Partition), context.CancellationToken)).Select(PeerMessages.Of));
        return response;
    }

    private async Task<ClaimResponse> ClaimAsync(ClaimRequest request, ServerCallContext context) =>
        new() { Number = await peer.ClaimAsync(PeerMessages.Of(request), context.CancellationToken) };

    private async Task<WriteMarkerResponse> WriteMarkerAsync(WriteMarkerRequest request, ServerCallContext context)
    {
        await peer.WriteMarkerAsync(PeerMessages.Of(request.Partition), PeerMessages.Of(request), context.CancellationToken);
        return new WriteMarkerResponse();
    }

    private async Task<DeleteRecordsResponse> DeleteRecordsAsync(DeleteRecordsRequest request, ServerCallContext context) => new()
    {
        LogStartOffset = await broker.Partitions.DeleteRecordsAsync(
            PeerMessages.Of(request.Partition), request.BeforeOffset, context.CancellationToken),
    };
}
