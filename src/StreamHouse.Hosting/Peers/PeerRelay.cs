using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Hosting.Peers;

/// <summary>
/// Passes a unary call of one server on to another, because those two have no connection. The header names a registered process, never an address,
/// and is not passed on. So a call makes one hop at most, and stays within the cluster.
/// </summary>
internal sealed class PeerRelay(GrpcPeerCalls peers, Func<Guid, ClusterNode?> findServer)
{
    /// <summary>The request header with the incarnation of the server that must answer.</summary>
    public const string Header = "streamhouse-relay-to";

    /// <summary>Makes endpoints pass on the calls with the header. Guard them afterwards, so that the guard runs first.</summary>
    public void AddTo(IEndpointConventionBuilder endpoints) => endpoints.Add(endpoint =>
    {
        RequestDelegate serve = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => context.Request.Headers.ContainsKey(Header) ? RelayAsync(context) : serve(context);
    });

    private static void Refuse(HttpResponse response, string reason)
    {
        response.Headers["grpc-status"] = $"{(int)StatusCode.Unavailable}";
        response.Headers["grpc-message"] = Uri.EscapeDataString(reason);
    }

    private static async Task<HttpRequestMessage> CopyAsync(HttpRequest request)
    {
        using MemoryStream body = new();
        await request.Body.CopyToAsync(body, request.HttpContext.RequestAborted);
        HttpRequestMessage copy = new(HttpMethod.Post, new Uri(request.Path.Value!, UriKind.Relative))
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body.GetBuffer(), 0, (int)body.Length) { Headers = { ContentType = new("application/grpc") } },
        };
        foreach (string name in request.Headers.Keys.Where(static name => name.StartsWith("grpc-", StringComparison.OrdinalIgnoreCase)))
        {
            copy.Headers.TryAddWithoutValidation(name, request.Headers[name].ToString());
        }
        copy.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        return copy;
    }

    private async Task RelayAsync(HttpContext context)
    {
        HttpResponse response = context.Response;
        response.ContentType = "application/grpc";
        if (!Guid.TryParse(context.Request.Headers[Header], out Guid incarnation) || findServer(incarnation) is not { } server)
        {
            Refuse(response, "The relay does not know that server.");
            return;
        }
        try
        {
            using HttpRequestMessage request = await CopyAsync(context.Request);
            using HttpResponseMessage answer = await peers.PassOnAsync(server, request, context.RequestAborted);
            byte[] body = await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(context.RequestAborted);
            foreach ((string name, HeaderStringValues values) in answer.Headers.NonValidated)
            {
                response.Headers[name] = values.ToString();
            }
            foreach ((string name, HeaderStringValues values) in answer.TrailingHeaders.NonValidated)
            {
                response.AppendTrailer(name, values.ToString());
            }

            // An error without a body has its status in the headers, and must end with them.
            if (body.Length > 0)
            {
                await response.Body.WriteAsync(body, context.RequestAborted);
            }
        }
        catch (Exception e) when (
            e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException or BrokerException)
        {
            if (!response.HasStarted)
            {
                Refuse(response, $"The relay got no answer either: {e.Message}");
            }
        }
    }
}
