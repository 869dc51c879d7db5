using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using StreamHouse.Rpc.Wire;
using StreamHouse.Services.Tls;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>
/// Joins lanes to their calls (<see cref="LaneFormat"/>). A lane has the login, rights and quotas of its call. So a ticket works once, from the call's
/// address, with TLS if the call has it, and only while the call lasts. Thread-safe.
/// </summary>
internal sealed class LaneTickets : IAfterHandshake
{
    // Kestrel's own limits for a silent client begin only after this wait.
    private static readonly TimeSpan GreetingWait = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Ticket> _open = new(StringComparer.Ordinal);

    /// <summary>Returns null unless the client asks for a ticket.</summary>
    public Ticket? Issue(HttpContext call)
    {
        if (!call.Request.Headers.ContainsKey(LaneFormat.Header))
        {
            return null;
        }
        Ticket ticket = new(this, call.Connection.RemoteIpAddress, UsesTls(call.Features));
        return _open[ticket.Id] = ticket;
    }

    public static bool UsesTls(IFeatureCollection connection) => connection.Get<ITlsConnectionFeature>() is not null;

    /// <summary>Gives a new connection to the call that it names. Any other connection goes to <paramref name="next"/>.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (_open.IsEmpty || await TryReadTicketAsync(connection.Transport.Input) is not { } id)
        {
            await next(connection);
        }
        else if (_open.TryRemove(id, out Ticket? ticket))
        {
            await ticket.LendAsync(connection);
        }
    }

    private static async Task<string?> TryReadTicketAsync(PipeReader input)
    {
        using CancellationTokenSource wait = new(GreetingWait);
        try
        {
            ReadOnlySequence<byte> first = (await input.ReadAsync(wait.Token)).Buffer;
            bool isLane = first.Length == LaneFormat.Greeting.Length + LaneFormat.TicketBytes && first.FirstSpan.StartsWith(LaneFormat.Greeting);
            string? id = isLane ? Encoding.ASCII.GetString(first.Slice(LaneFormat.Greeting.Length)) : null;
            input.AdvanceTo(isLane ? first.End : first.Start);
            return id;
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return null;
        }
    }

    /// <summary>The ticket of one call. Disposing of it closes the lane.</summary>
    internal sealed class Ticket(LaneTickets tickets, IPAddress? client, bool usesTls) : IDisposable
    {
        private readonly TaskCompletionSource<ConnectionContext?> _lane = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Id { get; } = RandomNumberGenerator.GetHexString(LaneFormat.TicketBytes);

        /// <summary>Returns the lane, or null if none has come. None can come later.</summary>
        public async Task<ConnectionContext?> TakeLaneAsync() => tickets._open.TryRemove(Id, out _) ? null : await _lane.Task;

        public async Task LendAsync(ConnectionContext connection)
        {
            try
            {
                if (Equals(client, (connection.RemoteEndPoint as IPEndPoint)?.Address) && usesTls == UsesTls(connection.Features))
                {
                    await connection.Transport.Output.WriteAsync(LaneFormat.Greeting.ToArray());
                    _lane.SetResult(connection);
                    await _ended.Task;
                }
            }
            finally
            {
                _lane.TrySetResult(null);
            }
        }

        public void Dispose()
        {
            tickets._open.TryRemove(Id, out _);
            _ended.TrySetResult();
        }
    }
}
