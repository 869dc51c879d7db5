using System.Net;
using Grpc.Core;

namespace StreamHouse.Rpc.Wire;

/// <summary>
/// Sends the requests of a streaming method through a <see cref="GatheringStream"/>. The gRPC library would send each one separately.
/// </summary>
internal sealed class GatheringHandler(IMethod method, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Content is { } content && request.RequestUri?.AbsolutePath == method.FullName)
        {
            request.Content = new GatheredContent(content) { Headers = { ContentType = content.Headers.ContentType } };
        }
        return base.SendAsync(request, cancellationToken);
    }

    private sealed class GatheredContent(HttpContent content) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            using GatheringStream gathering = new(stream);
            await content.CopyToAsync(gathering, context).ConfigureAwait(false);
            await gathering.DrainAsync().ConfigureAwait(false);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
