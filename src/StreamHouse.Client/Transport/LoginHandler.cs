using System.Net.Http.Headers;
using System.Text;
using Grpc.Core;
using StreamHouse.Client.Async;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Transport;

/// <summary>Adds the client's password or token to each request.</summary>
internal sealed class LoginHandler(StreamHouseClientOptions options, TimeProvider clock, HttpMessageHandler connections)
    : DelegatingHandler(connections)
{
    private static readonly TimeSpan FileAgeMax = TimeSpan.FromSeconds(2);

    private volatile Tuple<string, long>? _file;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // The client's own addresses are checked already, but a server can name another machine.
        if (options.ExposesLoginTo(request.RequestUri!))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, LoginOptions.DescribeExposure(request.RequestUri!)));
        }
        LoginOptions login = options.Login;
        string secret;
        try
        {
            secret = login.TokenProvider is { } provide ? await provide(cancellationToken).OffContext() : Read(login);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The client retries like after a failed connection. It knows that nothing was sent.
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"The client cannot get its password or token: {e.Message}", e);
        }

        // Encode a token with a line break, because the library's error would quote it. The server then refuses it as invalid.
        request.Headers.Authorization = login.HasToken
            ? new AuthenticationHeaderValue("Bearer", secret.AsSpan().ContainsAnyExceptInRange('!', '~') ? Uri.EscapeDataString(secret) : secret)
            : new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.User}:{secret}")));
        return await base.SendAsync(request, cancellationToken).OffContext();
    }

    // At most one password or token is set.
    private string Read(LoginOptions login)
    {
        if (login.PasswordPath + login.TokenPath is not { Length: > 0 } path)
        {
            return login.Password + login.Token;
        }
        if (_file is not { } known || clock.GetElapsedTime(known.Item2) > FileAgeMax)
        {
            _file = known = Tuple.Create(TextInput.ReadSecret(path), clock.GetTimestamp());
        }
        return known.Item1;
    }
}
