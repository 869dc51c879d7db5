using System.Net.Sockets;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>
/// Drops what a client sends after the server has stopped reading, until the client closes. A socket that is closed with unread bytes resets the
/// connection. The client would lose responses, and send stored batches again.
/// </summary>
internal sealed class Linger
{
    /// <summary>A client that has been silent for this long has its responses.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(10);

    // Some idle clients never look at their sockets. They must not delay a stop for long.
    private static readonly TimeSpan QuietTimeAtStop = TimeSpan.FromSeconds(1);

    // Nothing reads it, so all connections share it.
    private static readonly byte[] Dropped = new byte[64 * 1024];

    private readonly Task _dropping;
    private volatile bool _isBusy;

    /// <param name="connection">A connection that starts no more requests.</param>
    /// <param name="transport">Its transport.</param>
    /// <param name="isBusy">Whether the client has sent requests that were not started.</param>
    public Linger(KafkaConnection connection, Transport transport, bool isBusy)
    {
        _isBusy = isBusy;
        _dropping = DropAsync(connection, transport);
    }

    /// <summary>Completes when either side has closed the connection. After a stop it keeps its own time, because no sweep runs then.</summary>
    public async Task WaitAsync(CancellationToken stopping)
    {
        await _dropping.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _dropping.WaitAsync(QuietTimeAtStop, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_isBusy)
        {
            await _dropping.WaitAsync(QuietTime, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task DropAsync(KafkaConnection connection, Transport transport)
    {
        await CurrentWork.MayBeLongAsync();
        try
        {
            while (await transport.ReceiveLateAsync(Dropped).ConfigureAwait(false) > 0)
            {
                _isBusy = true;
                connection.NoteActivity();
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            connection.Abort();
        }
    }
}
