using System.Collections.Concurrent;
using System.Net;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Repeats a call over HTTP/2 if its server knows no links. Objects and files have their own connections. Thread-safe.</summary>
internal sealed class HttpCalls(INodeLinks links, OlderServers older) : INodeLinks, IDisposable
{
    /// <summary>An address gets calls over HTTP for this long before the next attempt at a link.</summary>
    private const int RememberedMilliseconds = 5000;

    private readonly ConcurrentDictionary<string, long> _withoutLinks = [];
    private readonly HttpMessageInvoker _control = new(older.CreateHandler());
    private readonly HttpMessageInvoker _bulk = new(older.CreateHandler());

    public async Task<RentedBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        if (!(_withoutLinks.TryGetValue(address, out long until) && Environment.TickCount64 < until && older.Exist))
        {
            try
            {
                return await links.CallAsync(address, call, request, ct);
            }
            catch (NodeUnavailableException e) when (e.InnerException is LinkException { Fault: LinkFault.NoLink } && older.Exist)
            {
                _withoutLinks[address] = Environment.TickCount64 + RememberedMilliseconds;
            }
        }
        return await PostAsync(address, call, request, ct);
    }

    public Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct) => links.ResolveAsync(address, ct);

    private async Task<RentedBytes> PostAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        Pieces content = new(request);
        using HttpRequestMessage message = new(HttpMethod.Post, $"http://{address}{NodePort.CallsPath}/{call}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        message.Headers.TryAddWithoutValidation(ClusterSecret.Header, older.Proof);
        try
        {
            bool isBulk = NodeLinks.LaneOf(call, request) is CallLane.Storing or CallLane.Reading;
            using HttpResponseMessage response = await (isBulk ? _bulk : _control).SendAsync(message, ct);
            return await ReadAsync(address, response, ct);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException
            && e is not NodeUnavailableException && !(e is OperationCanceledException && ct.IsCancellationRequested))
        {
            _withoutLinks.TryRemove(address, out _);
            throw new NodeUnavailableException($"{e.GetBaseException().Message.TrimEnd('.')}.", e) { HadNoEffect = content.TryWithhold() };
        }
        finally
        {
            await content.EndAsync();
        }
    }

    public void Dispose()
    {
        _control.Dispose();
        _bulk.Dispose();
    }

    private static async Task<RentedBytes> ReadAsync(string address, HttpResponseMessage response, CancellationToken ct)
    {
        if (response is not { StatusCode: HttpStatusCode.OK, Content.Headers.ContentLength: > 0 and <= CallFrame.ContentBytesMax and long length })
        {
            bool isSecretWrong = response.StatusCode == HttpStatusCode.Unauthorized;
            throw new NodeUnavailableException(
                isSecretWrong ? $"{address} has another secret (Peers:SecretPath)."
                : response.StatusCode == HttpStatusCode.ServiceUnavailable ? $"{address} is starting, stopping or overloaded."
                : $"{address} is not the peer port of a node: it answers with status {(int)response.StatusCode}.")
            {
                IsSecretWrong = isSecretWrong,
                HadNoEffect = isSecretWrong || response.StatusCode == HttpStatusCode.ServiceUnavailable,
            };
        }
        RentedBytes reply = new((int)length);
        try
        {
            await (await response.Content.ReadAsStreamAsync(ct)).ReadExactlyAsync(reply.Memory, ct);
            return reply;
        }
        catch
        {
            reply.Dispose();
            throw;
        }
    }

    /// <summary>A request's body. It knows whether any of it was sent, and when it is no longer read.</summary>
    private sealed class Pieces(IReadOnlyList<ReadOnlyMemory<byte>> pieces) : HttpContent
    {
        private readonly Lock _lock = new();
        private Task? _sending;
        private bool _isWithheld;

        /// <summary>Returns true if nothing was sent. Nothing will be then.</summary>
        public bool TryWithhold()
        {
            lock (_lock)
            {
                _isWithheld = true;
                return _sending is null;
            }
        }

        public async Task EndAsync() => await (TryWithhold() ? Task.CompletedTask : _sending!).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_lock)
            {
                _sending = _isWithheld ? throw new IOException("The call has ended.") : sent.Task;
            }
            try
            {
                foreach (ReadOnlyMemory<byte> piece in pieces)
                {
                    await stream.WriteAsync(piece, cancellationToken);
                }
            }
            finally
            {
                sent.SetResult();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = pieces.Sum(static piece => (long)piece.Length);
            return true;
        }
    }
}
