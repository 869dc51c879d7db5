using System.Net;
using System.Text;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Objects;

/// <summary>An S3 server that gives each request the response of a test.</summary>
internal sealed class S3Stub : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly Func<HttpListenerRequest, (int Status, string Body)> _respond;

    public S3Stub(Func<HttpListenerRequest, (int Status, string Body)> respond)
    {
        _respond = respond;
        Endpoint = $"http://127.0.0.1:{FreePorts.Next()}";
        _listener.Prefixes.Add($"{Endpoint}/");
        _listener.Start();
        _ = ServeAsync();
    }

    public string Endpoint { get; }

    public static (int Status, string Body) EmptyList => (200, "<ListBucketResult><KeyCount>0</KeyCount></ListBucketResult>");

    public static (int Status, string Body) Error(int status, string code) => (status, $"<Error><Code>{code}</Code><Message>says the test</Message></Error>");

    public void Dispose() => ((IDisposable)_listener).Dispose();

    private async Task ServeAsync()
    {
        while (_listener.IsListening)
        {
            HttpListenerContext context;
            try
            {
                context = await _listener.GetContextAsync();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
            (int status, string body) = _respond(context.Request);
            context.Response.StatusCode = status;
            context.Response.ContentType = "application/xml";
            context.Response.Close(Encoding.UTF8.GetBytes(body), willBlock: false);
        }
    }
}
