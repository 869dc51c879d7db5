using StreamHouse.Services.Logs;

namespace StreamHouse.Hosting.Peers.Release060;

/// <summary>Logs that another server refuses this one, because it requires a certificate.</summary>
internal sealed class PeerRefusals(ILogger log, HttpMessageHandler connections) : DelegatingHandler(connections)
{
    private readonly LogThrottle _refused = new(TimeProvider.System);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
        if (response.Headers.TryGetValues("grpc-status", out IEnumerable<string>? status) && status.Contains("16")
            && response.Headers.TryGetValues("grpc-message", out IEnumerable<string>? message) && _refused.TryEnter())
        {
            log.NoPeerConnection(request.RequestUri!.Authority, Uri.UnescapeDataString(message.First()).TrimEnd('.'));
        }
        return response;
    }
}
