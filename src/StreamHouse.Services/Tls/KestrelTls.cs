using System.IO.Pipelines;
using System.Net.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace StreamHouse.Services.Tls;

/// <summary>Adds TLS to the listeners that ASP.NET Core serves.</summary>
internal static class KestrelTls
{
    private static readonly object Refusal = new();

    /// <summary>Makes a listener use TLS, and log why handshakes fail.</summary>
    public static void UseTls(this ListenOptions listener, ListenerTls tls)
    {
        listener.Use(next => async connection =>
        {
            if (!await SpeaksAsync(connection, listener.KestrelServerOptions.Limits.KeepAliveTimeout))
            {
                return;
            }
            HandshakePipe pipe = new(connection.Transport);
            connection.Transport = pipe;
            connection.Items[Refusal] = ListenerTls.NoHandshake;
            connection.Features.Set(pipe);
            await next(connection);
            if (connection.Items[Refusal] is string reason && !pipe.WasAbandoned)
            {
                tls.LogRefusal(connection.RemoteEndPoint, reason);
            }
        });
        listener.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = handshake => new ValueTask<SslServerAuthenticationOptions>(
                tls.ForServer(reason => handshake.Connection.Items[Refusal] = reason)),
        });
        listener.Use(next => connection =>
        {
            connection.Items[Refusal] = null;
            connection.Features.GetRequiredFeature<HandshakePipe>().StopWatching();
            return next(connection);
        });
        foreach (IAfterHandshake service in listener.ApplicationServices.GetServices<IAfterHandshake>())
        {
            listener.Use(service.ServeAsync);
        }
    }

    // Load balancers and other servers watch a port with connections that send nothing. These are not failed handshakes and must not delay a stop.
    private static async Task<bool> SpeaksAsync(ConnectionContext connection, TimeSpan idleMax)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(
            connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested);
        limit.CancelAfter(idleMax);
        try
        {
            ReadResult first = await connection.Transport.Input.ReadAsync(limit.Token);
            bool speaks = !first.Buffer.IsEmpty;
            connection.Transport.Input.AdvanceTo(first.Buffer.Start);
            return speaks;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return false;
        }
    }
}
